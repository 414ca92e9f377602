# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A node that may not read NetworkPolicies does not take that for having none. It runs last, since it leaves refusals in the log.
k get clusterrolebinding coracle:network-policy -o json > "$WORK/$CASE.binding"
k delete clusterrolebinding coracle:network-policy > /dev/null
stop_daemon 2
start_node 2
eventually 30 grep "no new Pod starts without the policies" "$WORK/h2/log"
static_pod web served 'nodeName: h2' | kn create -f - > /dev/null
sleep 3
equal "the Pod's containers" "$(kn get pod web -o 'jsonpath={.status.containerStatuses}')" ""

stop_daemon 2
CORACLE_IGNORE_NETWORK_POLICIES=true start_node 2
kn wait --for=condition=Ready pod/web --timeout=60s > /dev/null
k create -f "$WORK/$CASE.binding" > /dev/null
stop_daemon 2
start_node 2
kn delete pod web > /dev/null
