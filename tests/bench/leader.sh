#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# What a leader needs for 100 nodes with 10,000 Pods, and how long 1,000 namespaces take to come and to go. The nodes are
# real to the server (coracle_herd): connections, watches, heartbeats and the status of Pods. Usage: bench/leader.sh BUILD;
# from bench/run.sh with RESULTS set. BENCH_SCALE (percent) makes it smaller.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
SCALE=${BENCH_SCALE:-100}
if [ -z "${CORACLE_INSIDE:-}" ]; then enter_world "$0" "$@"; fi
enter_world bench-leader
. "$TOP/tests/bench/measure.sh"
RESULTS=${RESULTS:-$WORK/lines.jsonl}

resident() { rss "$(cat "$WORK/server.pid")"; }
highest() { awk '/^VmHWM/ {print $2}' "/proc/$(cat "$WORK/server.pid")/status"; }
seconds_since() { awk -v ms=$(($(now_ms) - $1)) 'BEGIN {printf "%.1f", ms / 1000}'; }
# count PATH: objects there, without reading them
count() {
  k get --raw "$1?limit=1" | python3 -c 'import json, sys; l = json.load(sys.stdin)
print(len(l["items"]) + l["metadata"].get("remainingItemCount", 0))'
}
until_count() {  # until_count PATH NUMBER
  local until=$((SECONDS + 900))
  until [ "$(count "$1")" = "$2" ]; do
    [ $SECONDS -lt $until ] || fail "$1: $(count "$1") instead of $2"
    sleep 0.2
  done
}

nodes=$(scaled 100) each=100 namespaces=$(scaled 1000)
start_server
token=$("$CORACLE" token create --data-dir "$WORK/data" --kubeconfig "$KUBECONFIG")
"$BUILD_DIR/coracle_herd" "$token" 0 "$nodes" 127.0.0.1 > "$WORK/herd.log" 2>&1 &
eventually 60 grep -q '^complete' "$WORK/herd.log"
until_count /api/v1/nodes $((nodes + 1))
sleep 5
note leader.rss.nodes "$(mebibytes "$(resident)")" MiB

python3 - "$nodes" "$each" << 'END' > "$WORK/deployments.json"
import json, sys
nodes, each = map(int, sys.argv[1:])
def deployment(i):
    labels = {"app": f"app-{i}"}
    container = {"name": "main", "image": "example.com/app:1", "ports": [{"name": "http", "containerPort": 8080}],
                 "env": [{"name": f"SETTING_{n}", "value": f"some-value-{n}"} for n in range(8)],
                 "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"memory": "32Mi"}},
                 "readinessProbe": {"httpGet": {"path": "/ready", "port": "http"}}}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": f"app-{i}", "namespace": "bench"},
            "spec": {"replicas": each, "selector": {"matchLabels": labels},
                     "template": {"metadata": {"labels": labels},
                                  "spec": {"nodeName": f"herd-{i}", "containers": [container]}}}}
print(json.dumps({"apiVersion": "v1", "kind": "List", "items": [deployment(i) for i in range(nodes)]}))
END
k create namespace bench > /dev/null
begin=$(now_ms)
k create -f "$WORK/deployments.json" > /dev/null
until_count /api/v1/namespaces/bench/pods $((nodes * each))
note leader.fill.10k "$(seconds_since "$begin")" s
note leader.peak.10k "$(mebibytes "$(highest)")" MiB
sleep 75  # what is new goes from memory to the database once a minute
note leader.rss.10k "$(mebibytes "$(resident)")" MiB

python3 -c 'import json, sys; print(json.dumps({"apiVersion": "v1", "kind": "List", "items": [
    {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": f"many-{i}", "labels": {"many": "yes"}}}
    for i in range(int(sys.argv[1]))]}))' "$namespaces" > "$WORK/namespaces.json"
before=$(count /api/v1/namespaces)
begin=$(now_ms)
k create -f "$WORK/namespaces.json" > /dev/null
until_count /api/v1/serviceaccounts $((before + namespaces))
note namespaces.create "$(seconds_since "$begin")" s
begin=$(now_ms)
k delete namespaces -l many=yes --wait=false > /dev/null
until_count /api/v1/namespaces "$before"
note namespaces.delete "$(seconds_since "$begin")" s
note leader.peak.all "$(mebibytes "$(highest)")" MiB
[ -n "${RUN:-}" ] || cat "$RESULTS"
