# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the tests of upgrades and of damaged files: a cluster that runs workloads.yaml, and what shows that it is whole.

FIXTURE=$TOP/tests/upgrade/release-${FIXTURE_NAME:-0.1.0}.tar.gz  # "0.1.0" is of 50f4532; later ones have their commit's name

# released COMMAND...: runs a function of lib.sh with the binary $RELEASED and the shim beside it
released() { CORACLE=$RELEASED BUILD_DIR=$(dirname "$RELEASED") "$@"; }

# 50f4532 tries to store its --token once at each start, and on a slow machine before the namespace exists.
start_released_with_token() {  # start_released_with_token N TOKEN OPTIONS...
  released start_server "$1" --token "${@:2}"
  eventually 20 ks "$1" get namespace kube-system
  if grep -q 'the token was not kept' "$WORK/h$1/log"; then
    stop_daemon "$1"
    released start_server "$1" --token "${@:2}"
  fi
  eventually 20 ks "$1" -n kube-system get secret "bootstrap-token-${2%%.*}"
}

restore_released() {  # restore_released N: as the manual says, from the backup of the first upgrade
  local data=$WORK/h$1/data backup
  backup=$(echo "$data/backups/h$1"_upgrade-000001-*.backup)
  mv "$data/store" "$data/store.newer"
  rm -f "$data/member.json" "$data/format.json"
  host "$1" "$RELEASED" restore "$backup" --data-dir "$data" --node-name "h$1"
}

# Volumes and Pod records name their data directory, so the fixture's is at the same path wherever the tests run.
use_fixed_data_path() {  # use_fixed_data_path N...
  local n
  for n; do host "$n" sh -ec "mkdir /run/data; mount --bind '$WORK/h$n/data' /run/data"; done
  # shellcheck disable=SC2317
  common_options() {
    echo --data-dir /run/data --run-dir /run/coracle --pid-file "$WORK/h$1/coracle.pid" --node-name "h$1" \
      --cgroup-parent "$CGROUP_PARENT-h$1" --shim "$BUILD_DIR/coracle-shim"
  }
}

make_page_image() {
  local dir=$WORK/page-image
  mkdir -p "$dir/root/www"
  printf from-the-image > "$dir/root/www/text"
  tar --owner=0 --group=0 -C "$dir/root" -cf "$dir/layer.tar" .
  printf '{"architecture":"%s","os":"linux","config":{},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
    "$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/; s/armv7.*/arm/')" "$(sha256sum < "$dir/layer.tar" | cut -c1-64)" \
    > "$dir/config.json"
  echo '[{"Config":"config.json","RepoTags":["coracle.local/page:1"],"Layers":["layer.tar"]}]' > "$dir/manifest.json"
  tar -C "$dir" -cf "$WORK/page.tar" manifest.json config.json layer.tar
}
load_page_image() { host "$1" "$CORACLE" image load "$WORK/page.tar" --data-dir "$WORK/h$1/data" > /dev/null; }

fetch() { timeout 2 busybox wget -qO- "http://$(url_host "$1"):$2"; }  # fetch N PORT/PATH
serves_page() {  # serves_page N: its Pod of the DaemonSet shows the image, the ConfigMap and the Secret
  [ "$(fetch "$1" 8080/text) $(fetch "$1" 8080/config/text) $(fetch "$1" 8080/secret/text)" = \
    "from-the-image from-the-configmap from-the-secret" ]
}
serves_claim() { [ "$(fetch "$1" 8081/text)" = from-the-claim ]; }
pods_run() {  # pods_run SERVER: all are ready, but for that of the Job
  local pods; pods=$(ks "$1" -n shop get pods --no-headers)
  grep -q Completed <<< "$pods" && ! grep -v -e '1/1 *Running' -e Completed <<< "$pods"
}

# start_shop "SERVER..." AGENT [OPTIONS OF THE SERVERS...]: a cluster on these hosts, with everything running
start_shop() {
  local servers=$1 agent=$2 first=${1%% *} n; shift 2
  make_page_image
  for n in $servers $agent; do load_page_image "$n"; done
  start_server "$first" "$@"
  export KUBECONFIG=$WORK/h$first/kubeconfig
  eventually 10 is_ready "$first"
  for n in $servers; do
    [ "$n" = "$first" ] || start_server "$n" --join "$(address "$first")" --token "$(token_on "$first" create --role server)" "$@"
  done
  start_agent "$agent" --join "$(address "$first")" --token "$(token_on "$first" create)" --node-label role=agent
  eventually 20 nodes_ready "$first" "$(wc -w <<< "$servers $agent")"
  ks "$first" create --validate=false -f "$TOP/tests/upgrade/workloads.yaml" > /dev/null
  echo '{"apiVersion": "example.com/v1", "kind": "Sensor", "metadata": {"name": "door"}, "spec": {"open": true}}' > "$WORK/sensor.json"
  eventually 10 ks "$first" -n shop create --validate=false -f "$WORK/sensor.json"
  eventually 30 pods_run "$first"
  for n in $servers $agent; do eventually 10 serves_page "$n"; done
  printf from-the-claim > "$(echo "$WORK/h$agent"/data/storage/*)/text"
  eventually 10 serves_claim "$agent"
}

dump_objects() {  # dump_objects SERVER FILE
  local kinds=namespaces,nodes,persistentvolumes,customresourcedefinitions,configmaps,secrets,serviceaccounts,rolebindings
  kinds+=,resourcequotas,services,persistentvolumeclaims,pods,replicasets,deployments,daemonsets,statefulsets,controllerrevisions
  ks "$1" -n shop get "$kinds,jobs,sensors.example.com" -o json > "$2"
}
objects_are_as_in() {  # objects_are_as_in SERVER FILE
  dump_objects "$1" "$WORK/objects.now" && "$TOP/tests/upgrade/objects.py" "$2" "$WORK/objects.now"
}
