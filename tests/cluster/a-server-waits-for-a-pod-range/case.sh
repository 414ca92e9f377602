# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Two servers fill cluster-cidr. The third has the cluster's state, and must not blame the quorum or its port.
. "$TOP/tests/cluster/pod_ranges.sh"
own_hosts 6 7 8
found_cluster --pod-encryption none
join_as server 7
start_server 8 --join "$(address 6)" --token "$(token_on 6 create --role server)"
remedy='kubectl annotate --overwrite servicecidr kubernetes coracle.io/pod-cidrs='
eventually 40 grep -F "$remedy" "$WORK/h8/log"
refuses "$remedy" on 8 status --pid-file "$WORK/h8/coracle.pid"
set_pod_ranges "$ADDED"
eventually 30 kw wait --for=condition=Ready node/h8
