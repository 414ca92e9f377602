# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The first server gets a blank card while the whole site is off, and is switched on first. A router lies between it and
# the others, so no broadcast reaches them.
own_hosts 6 7 8 9
clean_up() { ip addr del 172.31.0.254/24 dev br0; drop_own_hosts "$1"; }
trap 'clean_up $?' EXIT
ip addr add 172.31.0.254/24 dev br0
echo 1 > /proc/sys/net/ipv4/ip_forward
renumber 6 172.31.0.6
add_routes() { local n; for n in "$@"; do host "$n" ip route add default via "$(address "$n" | cut -d. -f1-3).254"; done; }
add_routes 6 7 8 9
token=later1.0123456789abcdef
export KUBECONFIG=$WORK/h7/kubeconfig
voters() { on 7 member list | grep -c ' voter'; }
first() { "$KUBECTL" --kubeconfig "$WORK/h6/kubeconfig" --request-timeout=10s "$@"; }
start_blank_and_alone() {
  for n in 6 7 8; do crash $n; done
  rm -rf "$WORK/h6/data" "$WORK/h6/kubeconfig"
  for n in 6 7 8; do boot $n; done
  add_routes 6 7 8
  start_server 6 --token $token
  eventually 20 first get serviceaccount default
}
start_server 6 --token $token
for n in 7 8; do start_server $n --join "$(address 6)" --token $token; done
eventually_equal 30 3 voters
eventually 10 ks 7 create configmap settings

# It has nothing of its own yet, and gives its cluster up.
start_blank_and_alone
for n in 7 8; do start_server $n; done
eventually 60 first get configmap settings
eventually_equal 30 3 voters

# It has a Pod, keeps it, and names the other cluster.
start_blank_and_alone
first run own --image=coracle.local/none:1
for n in 7 8; do start_server $n; done
warned() { first get events --field-selector reason=SecondCluster -o name | grep .; }
eventually 60 warned
contains "status" "$(on 6 status)" "this server runs a cluster of its own"
first get pod own

# It admits no device, and the command that it names makes it a member again.
start_agent 9 --join "$(address 6),$(address 7)" --token $token
eventually 30 ks 7 get node h9
equal "its nodes" "$(first get nodes -o name)" node/h6
# shellcheck disable=SC2016  # the backquote is text
server=$(on 6 status | sed -n 's/.*`coracle server --join \([0-9.:]*\) .*/\1/p')
stop_daemon 6
start_server 6 --token $token
eventually 20 first get pod own
stop_daemon 6
start_server 6 --join "$server" --token $token
eventually 60 first get configmap settings
eventually_equal 30 3 voters
test -d "$WORK/h6/data/former-server/store"
