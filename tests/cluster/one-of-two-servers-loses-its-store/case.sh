# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Without it there is no quorum. It catches up if it can, and otherwise runs its Pods while it waits.
. "$TOP/tests/cluster/static_pods.sh"
own_hosts 6 7
export KUBECONFIG=$WORK/h6/kubeconfig
token=twoof2.0123456789abcdef
start() { start_server 7 --pod-manifest-path "$WORK/h7/pods" "$@"; }
mkdir "$WORK/h7/pods"
HOST_PORT=8081 static_pod static static > "$WORK/h7/pods/static.yaml"
import_demo 7
start_server 6 --token $token
eventually 20 is_ready 6
start --join "$(address 6)" --token $token
eventually_equal 30 2 voters_by 6
k create namespace "$NS"

# It returns from an older copy before the leader has noticed that it was away.
stop_daemon 7
cp -a "$WORK/h7/data/store" "$WORK/h7/older"
start
leads() { on 6 leader transfer h6 || true; [ "$(leader_by 6)" = 6 ]; }
eventually 30 leads
kn create secret generic page --from-literal=text=canary-of-a-secret
pause_daemon 6
kill_daemon 7
rm -r "$WORK/h7/data/store"
mv "$WORK/h7/older" "$WORK/h7/data/store"
: > "$WORK/h7/log"
start
eventually 20 grep 'daemon: started' "$WORK/h7/log"
resume_daemon 6
eventually 60 ks 7 -n "$NS" get secret page

# shellcheck disable=SC2016
static_pod web '$text' "nodeName: h7" | sed 's/^    ports:/    envFrom: [{secretRef: {name: page}}]\n&/' > "$WORK/$CASE.yaml"
cached=$(md5sum < "$WORK/h7/data/node-cache" || true)
eventually 10 k apply -f "$WORK/$CASE.yaml"
eventually_equal 30 canary-of-a-secret fetch 6 "$(url_host 7):8080"
eventually 10 prints_other_than "$cached" eval "md5sum < '$WORK/h7/data/node-cache'"
lacks "the node cache" "$(tr -d '\0' < "$WORK/h7/data/node-cache")" "$(printf canary-of-a-secret | base64)"
crash 7
for file in "$WORK"/h7/data/store/log/*; do : > "$file"; done
boot 7
start
eventually_equal 30 static fetch 6 "$(url_host 7):8081"
eventually_equal 30 canary-of-a-secret fetch 6 "$(url_host 7):8080"
running=$(web_pids 7)

stop_daemon 6
start_server 6 --cluster-reset
eventually 60 ks 7 -n "$NS" exec web -- true
equal "the Pods' processes" "$(web_pids 7)" "$running"
