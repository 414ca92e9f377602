# SPDX-License-Identifier: GPL-2.0-or-later
# What stories are written with, beside tests/kubectl/lib.sh. SPEC and the like are members of a YAML map in flow style.
. "$TOP/tests/kubectl/lib.sh"

# object API_VERSION KIND NAME[, MORE METADATA] MEMBERS
object() { printf -- '---\n%s\n' "{apiVersion: $1, kind: $2, metadata: {name: $3}, ${4:-}}" | kn create --validate=false -f -; }
change() { kn patch "$1" --type merge -p "$2" "${@:3}"; }
# Containers run $IMAGE (see side.py) and have $ASKS as their limits.
containers() { echo "containers: [{name: c, image: ${IMAGE:-one}, ports: [{name: web, containerPort: 80}], resources: {limits: {${ASKS:-}}}}]"; }
template() { echo "template: {metadata: {labels: {app: $1}}, spec: {$(containers), ${2:-}}}"; }
pod() { object v1 Pod "$1, labels: {app: ${1%%-*}}" "spec: {$(containers), ${2:-}}"; }  # pod APP-SUFFIX SPEC
workload() { object apps/v1 "$1" "$2" "spec: {selector: {matchLabels: {app: $2}}, $(template "$2" "${4:-}"), ${3:-}}"; }  # KIND NAME SPEC POD_SPEC
job() { object batch/v1 Job "$1" "spec: {$(template "$1" 'restartPolicy: Never'), ${2:-}}"; }
does() { kn annotate --overwrite pods "${@:2}" "does=$1"; }
evict() { echo "{\"apiVersion\":\"policy/v1\",\"kind\":\"Eviction\",\"metadata\":{\"name\":\"$1\"}}" | k create --raw "/api/v1/namespaces/$NS/pods/$1/eviction" -f -; }
volume() { object v1 PersistentVolume "$1" "spec: {capacity: {storage: $2}, $(of_class "$3"), csi: {driver: disk.example.com, volumeHandle: $1}, ${4:-}}"; }
claim() { object v1 PersistentVolumeClaim "$1" "spec: {resources: {requests: {storage: $2}}, $(of_class "$3"), ${4:-}}"; }  # NAME SIZE CLASS SPEC
of_class() { echo "storageClassName: $1, accessModes: [ReadWriteOnce]"; }
uses() { echo "volumes: [{name: v, persistentVolumeClaim: {claimName: $1}}]"; }
node() { object v1 Node "$1, labels: {kubernetes.io/hostname: $1, topology.kubernetes.io/zone: $2}"; }

prepare() {
  k get node node-1 || object v1 Node 'node-1, labels: {kubernetes.io/hostname: node-1}'
  k taint node node-1 node-role.kubernetes.io/control-plane:NoSchedule
  k label --overwrite node node-1 node-role.kubernetes.io/control-plane=
}
begin() { k create namespace "$NS"; node gw1 zone-1; node gw2 zone-1; node gw3 zone-2; }
