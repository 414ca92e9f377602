# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: ss
# One server and one agent run the binary $RELEASED. All nodes on the LAN stay Ready and reachable through every server, and
# a new agent behind NAT is reached by the new servers once it is connected to one of them.
. "$TOP/tests/cluster/nat.sh"
SERVERS="6 7 8"
own_hosts 6 7 8 9 10 11 12
make_site 11 12
released start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
for n in 7 8; do
  released start_server "$n" --join "$(address 6)" --token "$(released token_on 6 create --role server)"
  eventually 20 is_ready "$n"
done
voters() { released on 6 member list | grep -c voter; }
eventually_equal 20 3 voters
for n in 9 10; do host "$n" "$RELEASED" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data" > /dev/null; done
released start_agent 9 --join "$(address 6)" --token "$(released token_on 6 create)"
for n in 10 12; do start_agent "$n" --join "$(address 6)" --token "$(released token_on 6 create)"; done
ks 6 create namespace "$NS" > /dev/null
eventually 10 ks 6 -n "$NS" get serviceaccount default
for n in 9 10 12; do web_pod "$n"; done
for n in 9 10 12; do eventually 30 pod_is_ready "$n"; done
equal "a new agent by a server of the release" "$(via 6 logs on-h10)" h10
sleep 45  # longer than a node may be silent
nodes_ready 6 6

for n in 7 8; do
  stop_daemon "$n"
  start_server "$n"
  eventually 20 is_ready "$n"
done
for server in $SERVERS; do
  for n in 9 10; do eventually_equal 10 "h$n" via "$server" logs "on-h$n"; done
done
# The agent may be connected to the server of the release, which offers no tunnel.
cut_off 12 6
for server in 7 8; do eventually_equal 30 h12 via "$server" logs on-h12; done
equal "nodes that were NotReady" "$(ks 7 get events --field-selector reason=NodeNotReady -o name | grep -c '/h\(9\|10\|12\)\.' || true)" 0
