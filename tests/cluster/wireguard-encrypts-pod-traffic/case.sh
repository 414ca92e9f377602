# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: wireguard curl
# Three neighbours turn encryption on and off, with one connection open throughout. tests/sites has the cases with NAT.
. "$TOP/tests/cluster/wireguard.sh"
own_hosts 6 7 8
label=node-restriction.kubernetes.io/pod-encryption
traces() { host "$1" sh -c 'ip -o link; nft list tables' | grep -c 'wg.coracle0\|coracle_wireguard' || true; }
host 7 ip route add default via "$(address 6)"  # where packets without a route would go
found_cluster --pod-encryption none
for n in 7 8; do join_as agent $n; done
run_pods 6 7 8
start_capture 7
start_stream 7 8
eventually 5 captured_payload 7
stop_capture 7
equal "traces of WireGuard while it is off" "$(traces 7)" 0
contains "the check" "$(network_check 7)" "h8 direct 1500 ok"

kw label node h7 h8 $label=wireguard
eventually_equal 10 8 next_hop 7 8
stream_goes_on 7
reaches 7 6
equal "traces on the node without the label" "$(traces 6)" 0

# A Node that is deleted, while its daemon runs or not, returns with its label.
eventually 5 grep -qF "$label" "$WORK/h7/data/memory"
kw delete node h8
stop_daemon 7
kw delete node h7
start_agent 7
for n in 7 8; do eventually 20 published_key $n; done

stop_daemon 6
start_server 6 --flannel-backend wireguard-native
eventually_equal 20 6 next_hop 7 6
kw label node h7 h8 $label-
eventually 10 reaches 6 7
start_capture 7
for family in $FAMILIES; do
  gets_large_file 7 6 "$family"
  contains "the client's address" "$(get_from 7 "$(pod_url 8 "$family")/cgi-bin/client" 10)" "$(pod_address 7 "$family")]"
done
contains "the check" "$(network_check 7)" "h8 wireguard 1420 ok"
equal "the key that wg derives" "$(peers_of 7 public-key)" "$(published_key 7)"

# Only a node writes its key, and only the servers its role.
as_node() { kw --as "system:node:h$1" --as-group system:nodes "${@:2}"; }
refusal() { if "$@" 2>&1; then fail "was allowed: $*"; fi; }
stolen="coracle.io/wireguard=$(published_key 8) 51820 1"
contains "an administrator's key" "$(refusal kw annotate --overwrite node h7 "$stolen")" "only the node itself"
contains "a key in the status" "$(refusal kw patch node h7 --subresource status -p '{"metadata":{"annotations":{"coracle.io/wireguard":null}}}')" "only the node itself"
contains "another node's Node" "$(refusal as_node 8 annotate --overwrite node h7 "$stolen")" Forbidden
contains "another node's key" "$(refusal as_node 7 annotate --overwrite node h7 "$stolen")" "another node has this WireGuard key"
contains "a malformed key" "$(refusal as_node 7 annotate --overwrite node h7 coracle.io/wireguard=x)" malformed
contains "a node's own role" "$(refusal as_node 7 annotate node h7 coracle.io/pod-encryption-)" "only the servers"
contains "a misspelled label" "$(refusal kw label node h7 $label=off)" "wireguard|none"

old=$(published_key 7)
kw annotate node --all coracle.io/rotate-wireguard-key=1
has_forgotten() { [[ $(peers_of "$1") != *"$2"* ]]; }
eventually 10 has_forgotten 8 "$old"
stream_goes_on 7
equal "the new key" "$(peers_of 7 public-key)" "$(published_key 7)"

# Without the link, and without a daemon that could repair it, nothing leaves in clear text.
stop_daemon 7
stream_goes_on 7
host 7 ip link del wg.coracle0
is_cut_off 7 8
start_agent 7
stream_goes_on 7
capture_is_encrypted 7

kw label node h7 $label=none
eventually_equal 10 0 traces 7
stream_goes_on 7
echo "longest stall: $(longest_stall 7) ms"

old=$(published_key 8)
eventually 20 reaches 8 6
begin=$(milliseconds)
on 6 node revoke h8
eventually 5 has_forgotten 6 "$old"
timed "the revocation" $(($(milliseconds) - begin)) 16000
is_cut_off 8 6
contains "the check" "$(failed_check 6)" "h8 none - FAILED: it is revoked"
host 8 "$CORACLE" stop --now --data-dir "$WORK/h8/data" --run-dir /run/coracle --pid-file "$WORK/h8/coracle.pid" --cgroup-parent "$CGROUP_PARENT-h8"
equal "what is left after a stop" "$(traces 8)" 0
