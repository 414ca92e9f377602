# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The version and the commit show in `coracle version`, /version, each Node and the metrics, also halfway through an upgrade.
own_hosts 6 7
version=$("$CORACLE" version | cut -d' ' -f2)
commit=$("$CORACLE" version -o json | sed -n 's/.*"gitCommit": "\(.*\)".*/\1/p')
suffix=.g${commit:0:8}
[ "$commit" != unknown ] || suffix=
contains "coracle version" "$("$CORACLE" version)" "commit ${commit:0:8}"
make_release "$WORK/$CASE.other" 0.2.9 7
start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 is_ready 6
CORACLE=$WORK/$CASE.other start_agent 7 --join "$(address 6)" --token "$(token_on 6 create)"
eventually 30 nodes_ready 6 2

node_version() { ks 6 get node "$1" -o 'jsonpath={.status.nodeInfo.kubeletVersion}'; }
contains "kubectl version" "$(ks 6 version)" "v1.36.2+coracle.$version$suffix"
contains /version "$(ks 6 get --raw /version)" "$commit"
equal "the server's Node" "$(node_version h6)" "v1.36.2+coracle.$version$suffix"
equal "the agent's Node" "$(node_version h7)" "v1.36.2+coracle.0.2.9$suffix"
contains "the server's metrics" "$(ks 6 get --raw /metrics)" "coracle_build_info{revision=\"$commit\",version=\"$version\"} 1"
contains "the agent's metrics" "$(ks 6 get --raw /api/v1/nodes/h7/proxy/metrics)" "coracle_build_info{revision=\"$commit\",version=\"0.2.9\"} 1"

stop_daemon 7
start_agent 7
eventually_equal 30 "v1.36.2+coracle.$version$suffix" node_version h7
rm "$WORK/$CASE.other"
