# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016
# Sourced by the CSI cases of tests/cluster and tests/field: agents of their own with driver.py, used through a follower.
# The case itself does what a driver's sidecars would.

STORE=$WORK/$CASE.store
via=$(one_other_than "$(leader)")
via=${via:-1}
kc() { ks "$via" -n "$NS" "$@"; }

start_csi_agent() { start_agent "$1" --join "$(address "$via")" --token "$token" --kubelet-dir /run/kubelet; }  # start_csi_agent N
start_driver() {  # start_driver N [NODE_ID]
  host "$1" /usr/bin/python3 "$TOP/tests/csi/driver.py" /run/kubelet "$STORE" "${2:-id-$1}" >> "$WORK/h$1/calls" 2>&1 &
  disown $!
}
stop_driver() { host "$1" sh -c 'xargs kill -9 < /run/kubelet/driver.pid; rm /run/kubelet/plugins*/test.sock'; }
registered_id() { kc get csinode "h$1" -o 'jsonpath={.spec.drivers[*].nodeID}'; }

drop_csi_hosts() {  # drop_csi_hosts STATUS
  [ "$1" = 0 ] || kc get events || true
  drop_own_hosts "$1"
  for n in $OWN; do kc delete node "h$n"; done
  kc delete pods,pvc --all --force --wait=false 2>&1
  kc delete csidriver,pv -l test=csi --wait=false
}
new_csi_hosts() {  # new_csi_hosts N...
  own_hosts "$@"
  trap 'drop_csi_hosts $?' EXIT
  mkdir -p "$STORE"
  token=$(new_token agent)
  kc create -f - << END
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: test.coracle.io, labels: {test: csi}}
spec: {podInfoOnMount: true, volumeLifecycleModes: [Persistent, Ephemeral], tokenRequests: [{audience: vault}]}
END
  for n; do
    host "$n" mount --make-shared /run
    host "$n" mkdir -p /run/kubelet/plugins_registry
    host "$n" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data"
    start_csi_agent "$n"
    start_driver "$n"
  done
  for n; do eventually_equal 20 "id-$n" registered_id "$n"; done
}

csi_claim() {  # csi_claim NAME [MODE [MORE OF spec.csi]]
  kc create -f - << END
apiVersion: v1
kind: PersistentVolume
metadata: {name: csi-$1, labels: {test: csi}}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  volumeMode: ${2:-Filesystem}
  mountOptions: [noatime]
  csi: {driver: test.coracle.io, volumeHandle: $1, fsType: ext4, ${3:-}}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: test.coracle.io/rack, operator: In, values: [a]}]}]}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $1}
spec: {storageClassName: "", volumeName: csi-$1, volumeMode: ${2:-Filesystem}, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
END
}
csi_pod() {  # csi_pod NAME SOURCE [USE]; NODE=hN bypasses the scheduler
  local mount='volumeMounts: [{name: v, mountPath: /v}]'
  kc create -f - << END
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeName: "${NODE:-}"
  terminationGracePeriodSeconds: 1
  securityContext: {runAsUser: 1000, fsGroup: 2000}
  volumes: [{name: v, $2}]
  containers: [{name: c, image: coracle.local/demo:1, command: [sh, -c, 'trap exit TERM; sleep 9999 & wait'], ${3:-$mount}}]
END
}
claim_pod() { csi_pod "$1" "persistentVolumeClaim: {claimName: $2}" "${3:-}"; }  # claim_pod NAME CLAIM [USE]

attachment() { echo "volumeattachment/csi-$(printf %s "$1" test.coracle.io "h$2" | sha256sum | cut -c -64)"; }  # attachment CLAIM N
attach() {  # attach CLAIM N
  eventually 20 kc patch "$(attachment "$@")" --subresource status --type merge -p '{"status":{"attached":true,"attachmentMetadata":{"lun":"7"}}}'
}
is_gone() { eventually_equal 20 '' kc get "$1" --ignore-not-found -o name; }  # is_gone OBJECT
runs() { eventually_equal 20 true kc get pod "$1" -o 'jsonpath={.status.containerStatuses[0].ready}'; }
has_event() { [[ $(kc get events --field-selector "involvedObject.name=$1" -o 'jsonpath={.items[*].message}') == *"$2"* ]]; }
calls() { grep "^$2 .*\"id\": \"$3" "$WORK/h$1/calls" || true; }  # calls N METHOD ID
was_called() { [ -n "$(calls "$@")" ]; }
driver_mounts() { host "$1" awk '$5 ~ "^/run/kubelet/" {n++} END {print n + 0}' /proc/self/mountinfo; }
