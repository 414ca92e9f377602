# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: wireguard curl
# WireGuard's IP packets at a default and a metered agent, both behind NAT and each with one idle Pod, under three servers.
duration=${TRAFFIC_SECONDS:-1200}
own_hosts 6 7 8 10 11 12 13
for n in 10 12; do make_site $n $((n + 1)); done
found_cluster --pod-encryption wireguard
for n in 7 8; do join_as server $n; done
join_as agent 11
join_as agent 13 --metered
run_pods 6 11 13
sleep 30
for n in 11 13; do filter $n 'udp dport 51820 counter' 'udp sport 51820 counter'; done
sleep "$duration"
monthly() { host "$1" nft list table inet cut | awk -v s="$duration" '/counter/ {sum += $NF} END {printf "%.0f", sum * 30 * 86400 / s / 1e6}'; }
echo "MB in 30 days, from $duration s: default $(monthly 11), metered $(monthly 13)" | tee -a "$WORK/report.txt"
for n in 11 13; do eventually 5 reaches 6 $n; done
