# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2016
# Turning on pod-encryption moves a working claim's replication into WireGuard. The kernel's counters are the judge.
# boards: qemu-x86_64
. "$TOP/tests/replication/lib.sh"
start_boards
new_claim data 32Mi
deploy data coracle.local/writer:1 '[sleep, "9999"]'
await is_protected
k label nodes --all node-restriction.kubernetes.io/pod-encryption=wireguard
is_between_gateways() { on "$primary" 'netstat -tn' | grep -E '10\.42\.[0-9]+\.1:[0-9]+ +10\.42\.[0-9]+\.1:[0-9]+ +ESTABLISHED' | grep -q :7788; }
await is_between_gateways
await is_protected
encrypted_bytes() { on "$primary" 'cat /sys/class/net/wg.coracle0/statistics/tx_bytes'; }
before=$(encrypted_bytes)
await k exec data-0 -- sh -c 'head -c 4000000 /dev/urandom > /data/bulk; echo kept > /data/file; sync'
[ $(($(encrypted_bytes) - before)) -ge 4000000 ] || fail "the data did not pass WireGuard"

board cut "$primary"
talk_to "$third"
await prints Primary role_of "$secondary"
await prints kept k exec data-0 -- cat /data/file
gateway=$(k get node "$(node_name "$secondary")" -o 'jsonpath={.spec.podCIDR}' | sed 's|0/24|1|')
equal "connections of a Pod that were dropped" "$(k exec data-0 -- sh -c "for i in 1 2; do nc -w 2 $gateway 7788 < /dev/null 2>&1; done | grep -c 'timed out'")" 2
repair
