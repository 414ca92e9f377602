#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make bench`: measures Coracle and its peers (tools/peers.sh) in turn, three times, and writes report.json, report.md and
# report.svg to build/bench. Usage: bench/run.sh BUILD [ROW...], where a ROW is a name in the report or its first parts, such as
# write.create.c64 or node.start. Refuses a machine that is less than 85 % idle, unless BENCH_FORCE=1. BENCH_RUNS and BENCH_SCALE
# (percent of the operations) make it shorter; BENCH_NO_BUILD=1 takes the clients in BUILD as they are.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
RUNS=${BENCH_RUNS:-3}
SCALE=${BENCH_SCALE:-100}
"$TOP/tests/bench/report.py" --check-rows "${@:2}"
PEERS=$("$TOP/tools/peers.sh")
export BENCH_ROWS=${*:2} PEERS KUBE_PROXY=${KUBE_PROXY:-$PEERS/kube-proxy}
. "$TOP/tests/bench/upstream.sh"

idle_percent() {  # over three seconds
  local a b
  a=$(awk '/^cpu / {print $5 + $6, $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9}' /proc/stat)
  sleep 3
  b=$(awk '/^cpu / {print $5 + $6, $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9}' /proc/stat)
  echo "$a $b" | awk '{printf "%d", 100 * ($3 - $1) / ($4 - $2)}'
}

if [ -z "${CORACLE_INSIDE:-}" ]; then
  [ -n "${BENCH_NO_BUILD:-}" ] || ninja -C "$BUILD_DIR" coracle_bench coracle_sched_bench coracle_herd > /dev/null
  "$TOP/tools/image_tools.sh" peers cni podman
  if [[ $# = 1 || $* == *" list"* ]]; then
    GO_CLIENT=$("$TOP/tests/client-go/build.sh" optimized)
    export GO_CLIENT
  fi
  if [[ $# = 1 || $* == *" release"* ]]; then
    RELEASED=$("$TOP/tools/released.sh")
    export RELEASED
  fi
  if [[ $# = 1 || $* == *" arm"* ]]; then "$TOP/tests/bench/arm_images.sh" "$BUILD_DIR" > /dev/null; fi
  if [[ $# = 1 || $* == *" backup"* ]]; then unpack_from_debian_12 restic 'restic!'; fi
  BENCH_IDLE=$(idle_percent)
  export BENCH_IDLE
  if [ "$BENCH_IDLE" -lt 85 ] && [ "${BENCH_FORCE:-}" != 1 ]; then
    echo "bench: refused: this machine is only $BENCH_IDLE % idle before anything started (BENCH_FORCE=1 measures anyway)"
    exit 1
  fi
  enter_world "$0" "$@"
fi
enter_world bench
export RESULTS=$WORK/lines.jsonl SCALE
. "$TOP/tests/bench/measure.sh"

bench_idle_node() {
  local cpu seconds=60
  start_anew
  stop_server
  note server.boot "$(boot_ms)" ms
  TARGET=$KUBECONFIG TARGET_PID=$(cat "$WORK/server.pid")
  sleep 5
  cpu=$(ticks "$TARGET_PID")
  sleep $seconds
  note server.idle "$(core_percent $(($(ticks "$TARGET_PID") - cpu)) $seconds)" "% of a core"
  k get nodes > /dev/null  # RSS counts only the code that has run
  note server.rss "$(mebibytes "$(rss "$TARGET_PID")")" MiB
}

bench_pods() {
  start_anew
  k create namespace bench > /dev/null
  "$TOP/tools/demo_image.sh" "$WORK/demo.tar"
  "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/data" --run-dir "$WORK/run" > /dev/null
  measure pod.start start-pods 1 "$(scaled 20)"
  local total=0 shims=0 pid
  k -n bench run idle --image=coracle.local/demo:1 --restart=Never -- sleep 100000 > /dev/null
  k -n bench wait --for=condition=Ready pod/idle --timeout=20s > /dev/null
  for pid in $(pgrep -x coracle-shim); do total=$((total + $(pss "$pid"))) shims=$((shims + 1)); done
  note pod.memory "$(awk -v k=$total -v n=$shims 'BEGIN {printf "%.3f", k / 1024 / n}')" MiB
  k -n bench delete pod idle --grace-period=0 --force > /dev/null 2>&1
}

# The daemon's CPU time for a scrape of a node with 30 Pods.
bench_scrape() {
  k create namespace bench-scrape > /dev/null
  k -n bench-scrape create deployment idle --image=coracle.local/demo:1 --replicas=30 -- sleep 100000 > /dev/null
  k -n bench-scrape rollout status deployment/idle --timeout=120s > /dev/null
  k create clusterrolebinding bench-scrape --clusterrole=system:kubelet-api-admin --serviceaccount=bench-scrape:default > /dev/null
  k -n bench-scrape create token default > "$WORK/scrape.token"
  "$TOP/tests/bench/scrape.py" "$TARGET_PID" "$WORK/data/pki/ca.crt" "$WORK/scrape.token" >> "$RESULTS"
  k delete namespace bench-scrape > /dev/null
}

list_with_client_go() {  # list_with_client_go ROW PATH
  is_wanted "$1" || return 0
  "$GO_CLIENT" bench "${PEER:-}$1.%s${VARIANT:-}" "$2" "${ENCODING:-json}" >> "$RESULTS" ||
    echo "{\"name\":\"${PEER:-}$1\",\"failed\":1,\"failure\":\"client-go could not list\"}" >> "$RESULTS"
}

bench_api() {
  k create namespace bench > /dev/null
  [ -z "${PEER:-}" ] || k -n bench create serviceaccount default > /dev/null  # upstream runs without controllers here
  eventually 20 k -n bench get serviceaccount default
  k create namespace bench-watch > /dev/null  # alone: what a watch costs must not hang on what else there is
  "$BUILD_DIR/coracle_bench" --workload print-pod --bytes 6700 | k -n bench create -f - > /dev/null
  k -n bench-watch create configmap watched --from-literal=sent=0 > /dev/null
  local clients listed=/api/v1/namespaces/bench/configmaps as=(--encoding "${ENCODING:-json}")
  local -A pods=([1]=1000 [16]=1600 [64]=3200 [256]=3200) maps=([1]=1000 [16]=2000 [64]=7000 [256]=7000)
  if is_wanted list; then
    measure list.fill create-configmaps 64 "$(scaled 10000)" --bytes 1024
    row list.10k get 1 5 --path $listed "${as[@]}"
    row list.four get 4 8 --path $listed "${as[@]}"
    list_with_client_go list.go.maps $listed
  fi
  if is_wanted write.{apply,update,merge}; then measure write.fill apply 16 100; fi  # what those change
  for clients in $CLIENTS; do
    row "write.create.c$clients" create-pods "$clients" "$(scaled "${pods[$clients]}")" "${as[@]}"
    row "write.configmap.c$clients" create-configmaps "$clients" "$(scaled "${maps[$clients]}")" --bytes 1024 "${as[@]}"
    row "read.get.c$clients" get "$clients" "$(scaled 5000)" --path /api/v1/namespaces/bench/pods/read "${as[@]}"
    for verb in apply update merge; do row "write.$verb.c$clients" $verb "$clients" "$(scaled 2000)" "${as[@]}"; done
  done
  row write.status.c1 patch-status 1 "$(scaled 1000)" "${as[@]}"
  [ -n "${ENCODING:-}" ] || row watch.fan1k watch 1000 "$(scaled 50)"
  if is_wanted list.go.pods; then measure list.fill.pods create-pods 64 500; fi
  list_with_client_go list.go.pods "/api/v1/namespaces/bench/pods?limit=500"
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

# Through the store, over 1,000 nodes that are only told of: a Deployment that is scaled to 1,000,
# and 2,000 Pods that wait for another one.
bench_scheduler() {
  local waiting
  waiting=$(scaled 2000)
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
  eventually 20 k -n bench-sched get serviceaccount default
  deploy many 0 '{"nodeSelector": {"told": "yes"}}'
  row sched.1k roll-out 1 "$(scaled 1000)"
  is_wanted sched.bind || return 0
  deploy waiting "$waiting" '{"affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
    {"topologyKey": "told", "labelSelector": {"matchLabels": {"app": "awaited"}}}]}}}'
  k -n bench-sched wait --for=jsonpath='{.status.replicas}'="$waiting" deployment/waiting --timeout=300s > /dev/null
  sleep 11  # a Pod that fitted nowhere is not tried again for up to 10 s
  measure sched.bind bind 1 "$waiting"
}

start_anew() {
  stop_server 2> /dev/null
  rm -rf "$WORK/data" "$KUBECONFIG"
  start_server
  TARGET=$KUBECONFIG TARGET_PID=$(cat "$WORK/server.pid")
}

# etcd alone, with the server's certificate.
bench_etcd() {
  start_anew
  stop_server
  rm -rf "$WORK/etcd"
  start_tls_etcd "$WORK/etcd" "$WORK/data/pki" 127.0.0.1
  TARGET=$WORK/etcd.kubeconfig TARGET_PID=$!
  sed 's/:6443/:2379/' "$KUBECONFIG" > "$TARGET"
  eventually 20 etcd_get 127.0.0.1 /health
  for clients in $CLIENTS; do
    PEER=etcd. row write.configmap.c$clients put-etcd $clients "$(scaled $((1000 + clients * 30)))" --bytes 1024
  done
  stop_upstream
}

start_upstream_alone() {
  start_upstream_api "$WORK/data/pki" 172.30.0.1 --endpoint-reconciler-type=none --disable-admission-plugins=TaintNodesByCondition
  TARGET=$KUBECONFIG TARGET_PID=$!
}

bench_api_of_both() {
  start_anew
  bench_api
  start_anew
  VARIANT=.protobuf ENCODING=protobuf bench_api
  stop_server
  start_upstream_alone
  PEER=upstream. bench_api
  stop_upstream
  start_upstream_alone
  PEER=protobuf. ENCODING=protobuf bench_api
  stop_upstream
}

bench_scheduler_of_both() {
  start_anew
  bench_scheduler
  stop_server
  start_upstream_alone
  start_upstream_controllers "$WORK/data/pki" --controllers '*,-node-lifecycle-controller'  # nobody renews these nodes
  PEER=upstream. bench_scheduler
  stop_upstream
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
  start_anew
  k create namespace flood > /dev/null
  (cd "$TOP/tests/kubectl/bad-input-is-answered-exactly" &&
    WORK=$WORK NS=flood RESULTS=$RESULTS PYTHONDONTWRITEBYTECODE=1 python3 flood.py "$(cat "$WORK/server.pid")" > "$WORK/flood.log") ||
    echo "bench: flood: see $WORK/flood.log" >&2
}

bench_arm() {
  local build
  stop_server 2> /dev/null
  for build in current released; do
    # The machine's OpenSSL configuration could choose another curve.
    OPENSSL_CONF=/dev/null PYTHONPATH=$TOP/tools/boot python3 -B "$TOP/tests/bench/arm.py" $build >> "$RESULTS" ||
      echo "{\"name\":\"arm\",\"failed\":1,\"failure\":\"the $build build ended early\"}" >> "$RESULTS"
  done
}

# apart PART SCRIPT: in namespaces of its own, as its hosts have the addresses that this one has.
apart() {
  stop_server 2> /dev/null
  CORACLE_INSIDE=$CORACLE_INSIDE-$1 RUN=$run BENCH_SCALE=$SCALE unshare -m -u -n -p -f --kill-child --mount-proc \
    "$TOP/tests/$2" "$BUILD_DIR" ||
    echo "{\"name\":\"$1\",\"failed\":1,\"failure\":\"$2 ended early\"}" >> "$RESULTS"
}

: > "$RESULTS"
cp "$BUILD_DIR/coracle" "$WORK/stripped" && strip "$WORK/stripped"
note server.size "$(awk -v b="$(stat -c %s "$WORK/stripped")" 'BEGIN {printf "%.2f", b / 1048576}')" MiB
for run in $(seq 1 "$RUNS"); do
  echo "bench: run $run of $RUNS"
  if is_wanted server.{boot,rss,idle}; then bench_idle_node; fi
  if is_wanted pod scrape; then bench_pods; fi
  if is_wanted scrape; then bench_scrape; fi
  if is_wanted write read list watch; then bench_api_of_both; fi
  if is_wanted write.configmap; then bench_etcd; fi
  if is_wanted flood; then bench_flood; fi
  if is_wanted sched.{1k,bind}; then bench_scheduler_of_both; fi
  if is_wanted sched.{plain,owned,spread,anti-affinity,preemption}; then "$BUILD_DIR/coracle_sched_bench" >> "$RESULTS"; fi
  if is_wanted growth; then bench_growth; fi
  if is_wanted large; then bench_large; fi
  if is_wanted customs discovery openapi; then bench_customs; fi
  if is_wanted node; then apart node bench/node.sh; fi
  if is_wanted cost storm; then apart costs bench/costs.sh; fi
  if is_wanted flash.{one,many}; then apart store bench/store.sh; fi
  if is_wanted flash.{job,crash} && [ "$run" = 1 ]; then apart pod-flash bench/pod_flash.sh; fi  # it counts bytes, for 17 minutes
  if is_wanted leader namespaces; then apart leader bench/leader.sh; fi
  if is_wanted fleet && [ "$run" = 1 ]; then apart fleet bench/fleet.sh; fi  # it takes 25 minutes
  if is_wanted backup; then apart backup bench/backup.sh; fi
  if is_wanted burst; then apart burst bench/burst.sh; fi
  if is_wanted ha; then apart ha bench/ha.sh; fi
  if is_wanted release; then apart release bench/release.sh; fi
  if is_wanted arm; then bench_arm; fi
  if is_wanted image; then apart images bench/images.sh; fi
  if is_wanted services policies; then apart network bench/network.sh; fi
done
stop_server 2> /dev/null
"$TOP/tests/bench/report.py" "$RESULTS" "$WORK" --idle "$BENCH_IDLE" --runs "$RUNS" --scale "$SCALE" \
  --peer "$("$PEERS/kube-apiserver" --version), etcd $("$PEERS/etcd" --version | sed -n 's/^etcd Version: //p')"
rm -rf "$WORK/data" "$WORK/stripped"
cat "$WORK/report.md"
