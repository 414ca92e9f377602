# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: wireguard curl
# Hosts 6 and 7 fill cluster-cidr. The server 8 joins later, behind the router 9, which has no route to any Pod.
. "$TOP/tests/cluster/pod_ranges.sh"
own_hosts 6 7 8 9
far=$(either 172.31.0. fd31::)
ip link set p8 netns "$(cat "$WORK/h9/init")"
host 9 sh -ec 'ip link set p8 up; cd /proc/sys/net; echo 1 > ipv4/ip_forward; echo 1 > ipv6/conf/all/forwarding'
add_address 9 "${far}9" p8
renumber 8 "${far}8"
host 8 sh -ec "ip addr flush to fd30::8; ip route add default via ${far}9"
for n in 6 7; do host $n ip route add "${far}0/$(either 24 64)" via "$(address 9)"; done
label=node-restriction.kubernetes.io/pod-encryption
found_cluster --pod-encryption none
join_as agent 7
run_pods 6 7
kw label node h6 h7 $label=wireguard
eventually_equal 20 7 next_hop 6 7
start_stream 6 7

set_pod_ranges "$ADDED"
join_as server 8
run_pods 8
sources_are_kept 7 8
contains "the way" "$(host 7 ip route get "$(pod_address 8)")" vx.coracle0
stream_goes_on 6

kw label node h8 $label=wireguard
for n in 6 7; do eventually_equal 20 8 next_hop $n 8; done
for n in 6 7; do sources_are_kept $n 8; done
eventually 20 network_check 8
start_capture 8
gets_large_file 7 8
host 7 curl -sSf --noproxy '*' -m 10 "http://$(pod_url 8)"
refuses "" get_from 8 "$(either 10.80.9.9 '[fd42:0:1:9::9]')"  # No node has it, so it would take the default route.
capture_is_encrypted 8
equal "packets with added addresses" "$(captured 8 'net 10.80.0.0/16 or net fd42:0:1::/48')" 0

# A network of a host that comes later is reported.
add_address 7 "$(either 10.80.200.1 fd42:0:1:200::1)"
eventually 10 is_degraded 7 "the Pod range ${ADDED%,*} overlaps"
contains "the check" "$(on 7 check 2>&1 || true)" "${ADDED%,*} overlaps"
host 7 ip addr flush to "${ADDED%,*}"

# The backup has the ranges. Restored under a new name, the server takes a part of an added one.
on 6 backup "$WORK/h6/state.backup"
stop_daemon 6
# shellcheck disable=SC2046
refuses "api-vip: overlaps the Pod range" host 6 timeout 20 "$CORACLE" server $(common_options 6) --write-kubeconfig "$WORK/h6/kubeconfig" \
  --api-vip "$(either 10.80.7.7 fd42:0:1:7::7)"
for n in 6 8; do crash $n; done
cp -a "$WORK/h6/data/pki" "$WORK/h9/data"
host 9 "$CORACLE" restore --data-dir "$WORK/h9/data" "$WORK/h6/state.backup" --node-name h9
start_server 9 --node-ip "$(address 9)"
API=9
eventually_equal 20 "$(either '10.80.1.0/24 ' '')fd42:0:1:1::/64" pod_ranges_of 9
eventually 20 kw wait --for=condition=Ready node/h9
