# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
. "$TOP/tests/cluster/pod_ranges.sh"
own_hosts 6 7
found_cluster --pod-encryption none
released start_agent 7 --join "$(address 6)" --token "$(token_on 6 create)"
eventually 20 kw wait --for=condition=Ready node/h7
refuses "node h7 runs release 0.1.0" set_pod_ranges "$ADDED"
stop_daemon 7
start_agent 7
eventually 20 set_pod_ranges "$ADDED"
stop_daemon 7
released start_agent 7
eventually 20 node_events PodRangesIgnored
set_pod_ranges ""
