# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: wireguard curl
. "$TOP/tests/bench/compare_tunnels.sh"
own_hosts 6 7
found_cluster
join_as agent 7
run_pods 6 7
shell_on() { host "$1" sh -ec "$2"; }
host_address() { address "$1"; }
pod_range() { kw get node "h$1" -o 'jsonpath={.spec.podCIDR}'; }
label_nodes() { kw label --overwrite node --all "$1"; }
megabits() { in_pod 7 iperf3 -c "$(pod_address 6)" -O 1 -t 5 -f m | awk '/receiver/ {print $7}'; }
in_pod 6 iperf3 -s -D
compare_with_hand_made_tunnel "$(host 6 ip link add trial type wireguard && echo kernel || echo wireguard-go)" 6 7
