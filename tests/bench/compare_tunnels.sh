# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# One TCP connection between the Pods of two nodes: in turn through Coracle's link, and with encryption off through a link that wg has
# set up. The case defines: shell_on N SCRIPT, host_address N, pod_range N, label_nodes LABEL, and megabits.

compare_with_hand_made_tunnel() {  # compare_with_hand_made_tunnel WHAT N M
  local label=node-restriction.kubernetes.io/pod-encryption n other ours=() theirs=()
  for n in "$2" "$3"; do
    shell_on "$n" 'umask 077; wg genkey > /run/key; ip link add wg0 type wireguard || wireguard-go wg0
      wg set wg0 private-key /run/key listen-port 51000; ip link set wg0 up'
  done
  for _ in $(seq "${BENCH_RUNS:-7}"); do
    label_nodes $label=none
    for n in "$2" "$3"; do
      other=$(($2 + $3 - n))
      shell_on "$n" "while ip link show wg.coracle0; do sleep 1; done; sleep 2
        wg set wg0 peer $(shell_on $other 'wg show wg0 public-key') endpoint $(host_address $other):51000 allowed-ips $(pod_range $other)
        ip route replace $(pod_range $other) dev wg0"
    done
    theirs+=("$(megabits)")
    for n in "$2" "$3"; do shell_on "$n" "ip route del $(pod_range $(($2 + $3 - n))) dev wg0"; done
    label_nodes $label=wireguard
    for n in "$2" "$3"; do shell_on "$n" 'until ip route | grep -q "^10.* wg.coracle0"; do sleep 1; done; sleep 2'; done
    ours+=("$(megabits)")
  done
  python3 -c 'import statistics, sys
ours, theirs = (statistics.median(map(float, each.split())) for each in sys.argv[2:])
print(f"{sys.argv[1]}: {ours:.0f} Mbit/s ({sys.argv[2]}), by hand {theirs:.0f} ({sys.argv[3]}), ratio {ours / theirs:.2f}")' \
    "$1" "${ours[*]}" "${theirs[*]}" | tee -a "$WORK/report.txt"
}
