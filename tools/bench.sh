#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make bench`: loads a server of its own over TLS, beside the peers that this machine has, three times in one go, and
# writes build/bench/report.json and report.md. Refuses to report from a machine that is busy with something else
# (less than 85 % idle beforehand) unless BENCH_FORCE=1. BENCH_RUNS and BENCH_SCALE (percent of the operations) make it
# shorter.
set -euo pipefail
TOP=$(cd "$(dirname "$0")/.." && pwd)
BUILD_DIR=$(cd "$TOP/$1" && pwd)
RUNS=${BENCH_RUNS:-3}
SCALE=${BENCH_SCALE:-100}
KUBE_APISERVER=${KUBE_APISERVER:-$TOP/build/upstream/kube-apiserver}
RELEASED=$("$TOP/tools/released.sh")
export RELEASED
. "$TOP/tests/kubectl/world.sh"
. "$TOP/tests/kubectl/lib.sh"

idle_percent() {  # over three seconds
  local a b
  a=$(awk '/^cpu / {print $5 + $6, $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9}' /proc/stat)
  sleep 3
  b=$(awk '/^cpu / {print $5 + $6, $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9}' /proc/stat)
  echo "$a $b" | awk '{printf "%d", 100 * ($3 - $1) / ($4 - $2)}'
}

if [ -z "${CORACLE_INSIDE:-}" ]; then
  ninja -C "$BUILD_DIR" coracle_bench coracle_sched_bench coracle_herd > /dev/null
  "$TOP/tools/image_tools.sh" peers
  export KUBE_PROXY=${KUBE_PROXY:-$("$TOP/tools/peers.sh")/kube-proxy}
  BENCH_IDLE=$(idle_percent)
  export BENCH_IDLE
  if [ "$BENCH_IDLE" -lt 85 ] && [ "${BENCH_FORCE:-}" != 1 ]; then
    echo "bench: refused: this machine is only $BENCH_IDLE % idle before anything started (BENCH_FORCE=1 measures anyway)"
    exit 1
  fi
  enter_world "$0" "$@"
fi
export TOP BUILD_DIR
enter_world bench
export RESULTS=$WORK/lines.jsonl SCALE
. "$TOP/tools/bench_measure.sh"

bench_idle_node() {
  local cpu seconds=60
  stop_server
  note node.boot "$(boot_ms)" ms
  TARGET=$KUBECONFIG TARGET_PID=$(cat "$WORK/server.pid")
  sleep 5
  note node.rss "$(mebibytes "$(rss "$TARGET_PID")")" MiB
  cpu=$(ticks "$TARGET_PID")
  sleep $seconds
  note node.idle "$(core_percent $(($(ticks "$TARGET_PID") - cpu)) $seconds)" "% of a core"
}

bench_pods() {
  k create namespace bench > /dev/null
  "$TOP/tools/demo_image.sh" "$WORK/demo.tar"
  "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/data" --run-dir "$WORK/run" > /dev/null
  measure pod.start start-pods 1 "$(scaled 20)"
  local total=0 shims=0 pid
  k -n bench run idle --image=coracle.local/demo:1 --restart=Never -- sleep 100000 > /dev/null
  k -n bench wait --for=condition=Ready pod/idle --timeout=20s > /dev/null
  for pid in $(pgrep -x coracle-shim); do total=$((total + $(pss "$pid"))) shims=$((shims + 1)); done
  note node.rss.pod "$(awk -v k=$total -v n=$shims 'BEGIN {printf "%.3f", k / 1024 / n}')" MiB
  k -n bench delete pod idle --grace-period=0 --force > /dev/null 2>&1
}

# The daemon's CPU time for a scrape of a node with 30 Pods.
bench_scrape() {
  k create namespace bench-scrape > /dev/null
  k -n bench-scrape create deployment idle --image=coracle.local/demo:1 --replicas=30 -- sleep 100000 > /dev/null
  k -n bench-scrape rollout status deployment/idle --timeout=120s > /dev/null
  k create clusterrolebinding bench-scrape --clusterrole=system:kubelet-api-admin --serviceaccount=bench-scrape:default > /dev/null
  k -n bench-scrape create token default > "$WORK/scrape.token"
  "$TOP/tools/bench_scrape.py" "$TARGET_PID" "$WORK/data/pki/ca.crt" "$WORK/scrape.token" >> "$RESULTS"
  k delete namespace bench-scrape > /dev/null
}

bench_api() {
  k create namespace bench-watch > /dev/null  # alone: what a watch costs must not hang on what else there is
  "$BUILD_DIR/coracle_bench" --workload print-pod --bytes 6700 | k -n bench create -f - > /dev/null
  k -n bench-watch create configmap watched --from-literal=sent=0 > /dev/null
  measure write.create.c1 create-pods 1 "$(scaled 1000)"
  measure write.create.c16 create-pods 16 "$(scaled 1600)"
  measure write.create.c64 create-pods 64 "$(scaled 3200)"
  measure write.configmap.c1 create-configmaps 1 "$(scaled 1000)" --bytes 1024
  measure write.configmap.c16 create-configmaps 16 "$(scaled 2000)" --bytes 1024
  measure write.configmap.c64 create-configmaps 64 "$(scaled 7000)" --bytes 1024
  for clients in $CLIENTS; do
    measure read.get.c$clients get $clients "$(scaled 5000)" --path /api/v1/namespaces/bench/pods/read
    measure write.apply.c$clients apply $clients "$(scaled 2000)"  # the first makes what the others change
    measure write.update.c$clients update $clients "$(scaled 2000)"
    measure write.merge.c$clients merge $clients "$(scaled 2000)"
  done
  measure write.status.c1 patch-status 1 "$(scaled 1000)"
  measure list.10k get 1 5 --path /api/v1/namespaces/bench/configmaps
  measure list.mem get 4 8 --path /api/v1/namespaces/bench/configmaps
  measure write.create.c256 create-pods 256 "$(scaled 3200)"
  measure write.configmap.c256 create-configmaps 256 "$(scaled 7000)" --bytes 1024
  measure watch.fan1k watch 1000 "$(scaled 50)"
}

# 100 kinds of others with 1,000 objects each; then what a client asks first of a server that just started with them.
bench_customs() {
  local discovery='application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'
  start_anew
  k create namespace bench > /dev/null
  note customs.rss.before "$(mebibytes "$(rss "$TARGET_PID")")" MiB
  "$BUILD_DIR/coracle_bench" --workload print-kinds --kinds 100 | k create -f - > /dev/null
  k wait --for=condition=Established crd --all --timeout=20s > /dev/null
  measure customs.create create-customs 16 "$(scaled 100000)" --kinds 100
  note customs.rss "$(mebibytes "$(rss "$TARGET_PID")")" MiB
  measure customs.list get 1 100 --path /apis/load.example.com/v1/namespaces/bench/load7s
  stop_server
  boot_ms > /dev/null  # nobody else asks before
  TARGET_PID=$(cat "$WORK/server.pid")
  measure discovery.cold get 1 1 --path /apis --accept "$discovery"
  measure openapi.cold get 1 1 --path /openapi/v2
  stop_server
}

# deploy NAME REPLICAS SPEC: a Deployment whose Pods have this in their spec, too
deploy() {
  k -n bench-sched create deployment "$1" --image=coracle.local/demo:1 --replicas="$2" --dry-run=client -o json |
    python3 -c 'import json,sys; d = json.load(sys.stdin); d["spec"]["template"]["spec"].update(json.loads(sys.argv[1])); print(json.dumps(d))' "$3" |
    k create -f - > /dev/null
}

# The scheduler alone; then through the store, over 1,000 nodes that are only told of: a Deployment that is scaled to 1,000,
# and 2,000 Pods that wait for another one.
bench_scheduler() {
  local waiting
  waiting=$(scaled 2000)
  "$BUILD_DIR/coracle_sched_bench" >> "$RESULTS"
  python3 - << 'END' > "$WORK/nodes.json"
import json
ready = [{"type": "Ready", "status": "True", "reason": "Told", "message": "",
          "lastHeartbeatTime": "2026-01-01T00:00:00Z", "lastTransitionTime": "2026-01-01T00:00:00Z"}]
print(json.dumps({"apiVersion": "v1", "kind": "List", "items": [
    {"apiVersion": "v1", "kind": "Node", "metadata": {"name": f"told-{i}", "labels": {"told": "yes"}},
     "status": {"allocatable": {"cpu": "4", "memory": "8Gi", "pods": "110"}, "conditions": ready}} for i in range(1000)]}))
END
  k create namespace bench-sched > /dev/null
  k create -f "$WORK/nodes.json" > /dev/null
  deploy many 0 '{"nodeSelector": {"told": "yes"}}'
  measure sched.1k roll-out 1 1000
  deploy waiting "$waiting" '{"affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
    {"topologyKey": "told", "labelSelector": {"matchLabels": {"app": "awaited"}}}]}}}'
  k -n bench-sched wait --for=jsonpath='{.status.replicas}'="$waiting" deployment/waiting --timeout=30s > /dev/null
  sleep 11  # a Pod that fitted nowhere is not tried again for up to 10 s
  measure sched.bind bind 1 "$waiting"
}

# etcd alone, with the server's certificate: what its JSON gateway takes, and no API server before it.
bench_etcd() {
  command -v etcd > /dev/null || return 0
  etcd --data-dir "$WORK/etcd" --listen-client-urls https://127.0.0.1:2379 --advertise-client-urls https://127.0.0.1:2379 \
    --listen-peer-urls http://127.0.0.1:2380 --cert-file "$WORK/data/pki/server.crt" --key-file "$WORK/data/pki/server.key" \
    > "$WORK/etcd.log" 2>&1 &
  TARGET_PID=$!
  TARGET=$WORK/etcd.kubeconfig
  sed 's/:6443/:2379/' "$KUBECONFIG" > "$TARGET"
  for _ in $(seq 1 100); do
    grep -q 'serving client requests\|serving client traffic' "$WORK/etcd.log" && break
    sleep 0.1
  done
  for clients in $CLIENTS; do measure etcd.put.c$clients put-etcd $clients "$(scaled $((1000 + clients * 30)))" --bytes 1024; done
  kill "$TARGET_PID" && wait "$TARGET_PID" 2> /dev/null || true
  rm -rf "$WORK/etcd"
}

start_anew() {
  rm -rf "$WORK/data" "$KUBECONFIG"
  start_server
  TARGET=$KUBECONFIG TARGET_PID=$(cat "$WORK/server.pid")
}

# Upstream's API server before an etcd of its own, if there is one (tools/upstream_apiserver.sh), with the same certificates:
# the same requests from the same clients.
bench_upstream() {
  local pki=$WORK/data/pki pids=() KUBECONFIG=$KUBECONFIG PEER=upstream.
  [ -x "$KUBE_APISERVER" ] && command -v etcd > /dev/null || return 0
  etcd --data-dir "$WORK/etcd" > "$WORK/etcd.log" 2>&1 &
  pids+=($!)
  "$KUBE_APISERVER" --etcd-servers=http://127.0.0.1:2379 --bind-address=127.0.0.1 --advertise-address=172.30.0.1 --secure-port=6443 \
    --client-ca-file="$pki/ca.crt" --tls-cert-file="$pki/server.crt" --tls-private-key-file="$pki/server.key" --authorization-mode=RBAC \
    --service-account-issuer=https://bench --service-account-key-file="$pki/server.key" \
    --service-account-signing-key-file="$pki/server.key" --service-cluster-ip-range=10.43.0.0/16 \
    --endpoint-reconciler-type=none --disable-admission-plugins=ServiceAccount > "$WORK/upstream.log" 2>&1 &
  pids+=($!)
  TARGET=$KUBECONFIG TARGET_PID=$!
  for _ in $(seq 1 300); do k get --raw /readyz > /dev/null 2>&1 && break; sleep 0.2; done
  k create namespace bench > /dev/null && bench_api
  kill "${pids[@]}" && wait "${pids[@]}" 2> /dev/null || true
  rm -rf "$WORK/etcd"
}

# Does a create cost more where there are more objects? The same beside 1,000, 10,000 and (at full scale) 100,000.
bench_growth() {
  local there=0 objects size
  start_anew
  k create namespace bench > /dev/null
  for size in 1 10 100; do
    [ $size -lt 100 ] || [ "$SCALE" -ge 100 ] || continue
    objects=$(scaled $((size * 1000)))
    measure growth.fill.${size}k create-configmaps 64 $((objects - there)) --bytes 128
    measure growth.create.${size}k create-configmaps 1 "$(scaled 1000)" --bytes 128
    there=$((objects + $(scaled 1000)))
  done
}

# The same for bytes: creates in an empty store, and beside 640 MiB. Each is taken three times.
bench_large() {
  local state
  start_anew
  k create namespace bench > /dev/null
  for state in empty full; do
    if [ $state = full ]; then measure large.fill create-configmaps 2 "$(scaled 1280)" --bytes 524288; fi
    sleep 5  # for the database to take over what the log holds
    for _ in 1 2 3; do measure large.create.$state create-configmaps 1 "$(scaled 2000)" --bytes 1024; done
  done
  note large.size "$(du -sm "$WORK/data/store" | cut -f1)" MiB
  note large.rss "$(mebibytes "$(rss "$TARGET_PID")")" MiB
  stop_server
}

# What others wait while the server is flooded with bad requests.
bench_flood() {
  k create namespace flood > /dev/null
  (cd "$TOP/tests/kubectl/bad-input-is-answered-exactly" &&
    WORK=$WORK NS=flood RESULTS=$RESULTS PYTHONDONTWRITEBYTECODE=1 python3 flood.py "$(cat "$WORK/server.pid")" > "$WORK/flood.log") ||
    echo "bench: flood: see $WORK/flood.log" >&2
}

# apart PART SCRIPT: in namespaces of its own, as its hosts have the addresses that this one has.
apart() {
  CORACLE_INSIDE=$CORACLE_INSIDE-$1 RUN=$run BENCH_SCALE=$SCALE unshare -m -u -n -p -f --kill-child --mount-proc \
    "$TOP/tools/$2" "$BUILD_DIR" ||
    echo "{\"name\":\"$1\",\"failed\":1,\"failure\":\"$2 ended early\"}" >> "$RESULTS"
}

: > "$RESULTS"
cp "$BUILD_DIR/coracle" "$WORK/stripped" && strip "$WORK/stripped"
note node.size "$(awk -v b="$(stat -c %s "$WORK/stripped")" 'BEGIN {printf "%.2f", b / 1048576}')" MiB
for run in $(seq 1 "$RUNS"); do
  echo "bench: run $run of $RUNS"
  rm -rf "$WORK/data"
  start_server
  bench_idle_node
  bench_pods
  bench_scrape
  bench_api
  bench_flood
  bench_scheduler
  stop_server  # with 1,000 nodes that nobody renews; the peer has the machine to itself
  bench_etcd
  bench_upstream
  bench_growth
  stop_server
  bench_large
  bench_customs
  apart store bench_store.sh
  apart leader bench_leader.sh
  apart ha bench_ha.sh
  apart release bench_release.sh
  apart images bench_images.sh
  apart network bench_network.sh
done
"$TOP/tools/bench_report.py" "$RESULTS" "$WORK" --idle "$BENCH_IDLE" --runs "$RUNS" --scale "$SCALE" \
  --peer "$(command -v etcd > /dev/null && etcd --version | head -n 1 || true)"
rm -rf "$WORK/data" "$WORK/stripped"
cat "$WORK/report.md"
