# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016
# needs: /usr/bin/python3
# A product as the manual describes it: manifests in the servers' firmware use the adapters and the device plugin of an agent, which
# also has a static Pod. Every sync is slow, and one server or another fails at each step.
. "$TOP/tests/devices/lib.sh"
. "$TOP/tests/cluster/static_pods.sh"
new_device_host
g++ -shared -fPIC -o "$WORK/slow_sync.so" "$TOP/tests/field/slow_sync.cc"
slowly() { SYNC_FAILS=$WORK/h$2/sync-fails LD_PRELOAD=$WORK/slow_sync.so "$@"; }  # slowly start_server|start_agent N OPTIONS...
PLANT=$NS-plant
kd() { ks "$via" -n "$PLANT" "$@"; }
kn() { kd "$@"; }
warnings() { ks "$via" get events --field-selector "reason=$1" -o 'jsonpath={range .items[*]}{.message}{"\n"}{end}'; }

workload() {  # workload NAME COMMAND RESOURCES [LINE OF THE SPEC]
  cat << END
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: $1, namespace: $PLANT}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec:
      terminationGracePeriodSeconds: 0
      ${4:-}
      containers: [{name: main, image: "coracle.local/demo:1", command: [sh, -c, 'echo $2; exec sleep 9999'], resources: $3}]
END
}
claim_template() {  # claim_template NAME SERIAL
  printf -- '---\n{apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: %s, namespace: %s}, spec: {spec: %s}}\n' \
    "$1" "$PLANT" "$(claim_spec "$2")"
}
# A link names the firmware that is in use, as with two slots. Version 2 renames a file, drops one and changes objects that are immutable.
firmware() {  # firmware N VERSION
  local directory=$WORK/h$1/slot-$2 meter=(- meter meter-2) serial=(- BBBB CCCC)
  mkdir -p "$directory"
  echo "{apiVersion: v1, kind: Namespace, metadata: {name: $PLANT}}" > "$directory/z-namespace.yaml"
  {
    claim_template meter "${serial[$2]}"
    workload meter "v$2 \$CORACLE_DEVICE_BUS" '{claims: [{name: bus}]}' 'resourceClaims: [{name: bus, resourceClaimTemplateName: meter}]'
  } > "$directory/${meter[$2]}.yaml"
  workload camera '$CAMERAS' '{limits: {example.com/camera: 1}}' > "$directory/camera.yaml"
  cat > "$directory/migrate.yaml" << END
{apiVersion: batch/v1, kind: Job, metadata: {name: migrate, namespace: $PLANT}, spec: {template: {spec: {restartPolicy: Never,
  nodeName: h6, containers: [{name: main, image: "coracle.local/demo:1", command: [echo, v$2]}]}}}}
END
  [ "$2" != 1 ] || echo "{apiVersion: v1, kind: ConfigMap, metadata: {name: old, namespace: $PLANT}}" > "$directory/old.yaml"
  ln -sfn "slot-$2" "$WORK/h$1/firmware.new"
  mv -T "$WORK/h$1/firmware.new" "$WORK/h$1/firmware"
}
start() { slowly start_server "$1" --firmware-manifests "$WORK/h$1/firmware"; }
reboot() { crash "$1"; boot "$1"; start "$1"; }
use_other_than() { via=$(one_other_than "$1"); }
says() { eventually_equal 40 "$2" kd logs "$1"; }  # says WORKLOAD TEXT
states() { ks "$via" -n kube-system get configmaps -l coracle.io/manifest-record -o 'jsonpath={range .items[*]}{.data.state}{"\n"}{end}' | sort -u; }

pods=$WORK/h6/pods list=$WORK/h6/cameras
printf '%s\n' device: "- serial=$DEV/ttyUSB*" "- serial=$DEV/ttyACM*" "pod-manifest-path: $pods" "device-plugin-dir: $PLUGINS" > "$WORK/h6/config.yaml"
printf 'cam%s Healthy %s\n' 0 "$DEV/video0" 1 "$DEV/video1" > "$list"
start_device() {
  for n in 0 1; do host 6 mknod -m 666 "$DEV/video$n" c 60 "10$n"; done
  slowly start_agent 6 --config "$WORK/h6/config.yaml" --join "$(address "$via")" --token "$token"
  eventually 20 host 6 test -S "$PLUGINS/kubelet.sock"
  host 6 "$TOP/tests/devices/plugin.py" "$PLUGINS" example.com/camera "$list" >> "$WORK/h6/plugin.log" 2>&1 &
  disown $!
}
logger() {  # logger WORD: a static Pod with an adapter, in the namespace that a manifest makes
  cat << END
apiVersion: v1
kind: Pod
metadata: {name: logger, namespace: $PLANT}
spec:
  terminationGracePeriodSeconds: 0
  containers:
  - {name: main, image: "coracle.local/demo:1", command: [sh, -c, 'echo $1 \$CORACLE_DEVICE_SERIAL; exec sleep 9999'], resources: {limits: {coracle.io/serial: 1}}}
END
}

echo 'the static Pod is there before its namespace and its adapter'
mkdir "$pods"
logger first > "$pods/logger.yaml"
start_device
eventually 20 has_warning FailedCreateMirrorPod "$PLANT"
plug 0 1 AAAA

echo 'the first firmware; the leader loses power while it is applied'
for n in 1 2 3; do stop_daemon "$n"; firmware "$n" 1; done
for n in 1 2 3; do start "$n"; done
eventually 40 k get namespace "$PLANT"
eventually 20 leader
failing=$(leader)
crash "$failing"
use_other_than "$failing"
says logger-h6 "first $DEV/ttyUSB0"
says deployment/camera cam1
says job/migrate v1
plug 1 2 BBBB
says deployment/meter "v1 $DEV/ttyUSB1"
boot "$failing"
start "$failing"
settle
eventually_equal 20 applied states

echo 'the second firmware reaches one server, whose disk fails; another has a file that cannot be read'
plug 2 3 CCCC
failing=$(one_other_than "$(leader)")
use_other_than "$failing"
printf 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n\tname: typo\n' > "$WORK/h$via/slot-1/typo.yaml"
eventually 20 has_warning InvalidManifest 'typo.yaml: line 4'
firmware "$failing" 2
is_recorded() { [[ $(ks "$via" -n kube-system get configmaps -o 'jsonpath={..data.file}') == *"$1"* ]]; }
eventually 20 is_recorded meter-2.yaml
touch "$WORK/h$failing/sync-fails"
eventually 30 grep -q 'disk has failed\|disk failed' "$WORK/h$failing/log"
rm "$WORK/h$failing/sync-fails"
reboot "$failing"
settle
says deployment/meter "v2 $DEV/ttyUSB2"
says job/migrate v2
kd get configmap old

echo 'it reaches the others'
for n in $(other_than "$failing"); do
  firmware "$n" 2
  reboot "$n"
  settle
done
eventually_equal 90 '' kd get configmap old --ignore-not-found -o name
eventually_equal 30 applied states
says deployment/meter "v2 $DEV/ttyUSB2"
equal 'claims' "$(kd get resourceclaims -o name | wc -l)" 1

echo 'a container gets only the request that it names'
plug 3 4 DDDD
request() { echo "{name: $1, exactly: {deviceClassName: coracle.io, selectors: [{cel: {expression: 'device.attributes[\"coracle.io\"].serial == \"$2\"'}}]}}"; }
kd create -f - <<< "{apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: pair}, spec: {devices: {requests: [$(request b BBBB), $(request d DDDD)]}}}"
device_pod half '{claims: [{name: serial, request: d}]}' 'resourceClaims: [{name: serial, resourceClaimName: pair}]'
has_device half 3
kd delete pod half

echo 'all lose power; the agent is back first, with its adapters in another order and a changed static Pod'
for n in 1 2 3; do crash "$n"; done
cut_power
logger second > "$pods/logger.yaml"
plug 0 3 CCCC; plug 1 1 AAAA
start_device
runs() { host 6 sh -c 'cat /proc/[0-9]*/environ 2> /dev/null; true' | tr '\0' '\n' | grep -x "$1" > /dev/null; }
eventually 30 runs "CORACLE_DEVICE_BUS=$DEV/ttyUSB0"
eventually 30 runs "CORACLE_DEVICE_SERIAL=$DEV/ttyUSB1"
eventually 30 runs CAMERAS=cam1
for n in 1 2 3; do boot "$n"; start "$n"; done
settle
says logger-h6 "second $DEV/ttyUSB1"
says deployment/meter "v2 $DEV/ttyUSB0"
says deployment/camera cam1

echo 'a firmware without manifests'
rm "$pods/logger.yaml" "$WORK"/h[123]/firmware
eventually_equal 120 '' k get namespace "$PLANT" --ignore-not-found -o name
eventually_equal 20 '' states
for n in 1 2 3; do stop_daemon "$n"; start_server "$n"; settle; done
