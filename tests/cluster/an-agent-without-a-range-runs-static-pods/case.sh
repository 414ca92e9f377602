# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The agent has joined, but another Node has the cluster's last Pod range.
. "$TOP/tests/cluster/static_pods.sh"
own_hosts 6 7
export KUBECONFIG=$WORK/h6/kubeconfig
token=static.0123456789abcdef
start_server 6 --token $token --cluster-cidr "$(either 10.42.0.0/23 fd42::/63)"
eventually 20 nodes_ready 6 1
k create namespace "$NS"
printf 'apiVersion: v1\nkind: Node\nmetadata: {name: other}\nspec: {podCIDR: "%s"}\n' "$(either 10.42.1.0/24 fd42:0:0:1::/64)" | k create -f -
mkdir "$WORK/h7/pods"
static_pod web one > "$WORK/h7/pods/web.yaml"
import_demo 7
start_agent 7 --join "$(address 6)" --token $token --pod-manifest-path "$WORK/h7/pods"
eventually_equal 15 one fetch 6 "$(url_host 7):8080"

k delete node other
is_in_range() { kn get pod web-h7 -o 'jsonpath={.status.podIP}' | grep "^$(either '10\.42\.1\.' fd42:0:0:1:)"; }
eventually 30 is_in_range
eventually_equal 15 one fetch 6 "$(in_url "$(is_in_range)"):8080"
