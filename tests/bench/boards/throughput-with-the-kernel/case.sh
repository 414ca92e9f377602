# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-x86_64
# packages: wireguard-tools
. "$TOP/tests/boot/three_boards.sh"
. "$TOP/tests/bench/compare_tunnels.sh"
install -D -t overlay/usr/bin "$TOP/build/debian/boot-tests/usr/bin/wg"
OVERLAY=$PWD/overlay build_image qemu-x86_64
for n in 1 2; do
  board flash $n qemu-x86_64
  provision $n
  power_on $n --memory 256
  wait_until_healthy $n
done
use_server 1
deploy_service
k wait --for=jsonpath='{.status.numberReady}'=2 daemonset/web --timeout="${PATIENCE}s"
k exec "$(pod_on 1)" -- truncate -s 100M /www/large
url=http://$(k get "$(pod_on 1)" -o 'jsonpath={.status.podIP}'):8080
shell_on() { on "$1" "$2"; }
host_address() { address_of "$1"; }
pod_range() { k get node "$(node_name "$1")" -o 'jsonpath={.spec.podCIDR}'; }
label_nodes() { k label --overwrite node --all "$1"; }
megabits() {
  k exec "$(pod_on 2)" -- sh -ec "wget -qO /dev/null $url; cat /proc/uptime; wget -qO /dev/null $url/large; cat /proc/uptime" |
    awk 'NR == 2 {printf "%.0f", 100 * 8.389 / ($1 - begin)} {begin = $1}'
}
compare_with_hand_made_tunnel "kernel, on emulated boards" 1 2
