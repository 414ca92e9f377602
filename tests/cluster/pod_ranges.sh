# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by cases that add Pod ranges to a cluster whose cluster-cidr has room for two nodes.
. "$TOP/tests/cluster/wireguard.sh"
ALL_FAMILIES[1]=$(either 10.42.0.0/23, '')fd42::/63 ADDED=$(either 10.80.0.0/16, '')fd42:0:1::/48

set_pod_ranges() { kw annotate --overwrite servicecidr kubernetes "coracle.io/pod-cidrs=$1"; }
pod_ranges_of() { kw get node "h$1" -o 'jsonpath={.spec.podCIDRs[*]}'; }
node_events() { kw get events -A --field-selector "reason=$1" -o 'jsonpath={..message}' | grep .; }
client_seen_at() { get_from "$1" "$2/cgi-bin/client" | tr -d '[]' | sed 's/^::ffff://'; }  # client_seen_at FROM URL
sources_are_kept() {  # sources_are_kept N N: in both directions and all families
  local family
  for family in $FAMILIES; do
    eventually_equal 10 "$(pod_address "$1" "$family")" client_seen_at "$1" "$(pod_url "$2" "$family")"
    eventually_equal 10 "$(pod_address "$2" "$family")" client_seen_at "$2" "$(pod_url "$1" "$family")"
  done
}
