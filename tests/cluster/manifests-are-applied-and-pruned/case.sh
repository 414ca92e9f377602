# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
. "$TOP/tests/cluster/static_pods.sh"
last=${SERVERS##* }
manifests=$WORK/h$last/data/manifests
map() { printf 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: %s, namespace: %s}\ndata: {%s}\n---\n' "$1" "$NS" "$2"; }
data() { kn get configmap "$1" -o 'jsonpath={.data}'; }
maps() { kn get configmaps --field-selector metadata.name!=kube-root-ca.crt -o 'jsonpath={.items[*].metadata.name}'; }
states() { k -n kube-system get configmaps -l coracle.io/manifest-record -o 'jsonpath={.items[*].data.state}'; }
kn create configmap mine --from-literal=own=1 > /dev/null

# An object sorts before its namespace and its definition, and one has an older API version.
mkdir -p "$manifests/types"
cat > "$manifests/a.yaml" << YAML
apiVersion: example.com/v1
kind: Sensor
metadata: {name: door, namespace: $NS-made}
spec: {pin: 4}
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: {name: web, namespace: $NS}
spec: {maxReplicas: 3, targetCPUUtilizationPercentage: 70, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
YAML
cat > "$manifests/types/sensor.yml" << YAML
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: sensors.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: sensors, kind: Sensor}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
---
{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "$NS-made"}}
YAML
{ map one 'a: "1", b: "2"'; map two ''; map mine 'c: "3"'; } > "$manifests/maps.yaml"
eventually_equal 10 "applied applied applied" states
equal "the custom object" "$(k -n "$NS-made" get sensor door -o 'jsonpath={.spec.pin}')" 4
equal "the autoscaler" "$(kn get hpa.v2.autoscaling web -o 'jsonpath={.spec.metrics[0].resource.target.averageUtilization}')" 70
equal "an object that was there" "$(data mine)" '{"c":"3","own":"1"}'

# An unreadable file removes nothing, not even what another file drops: the object may have moved.
two=$(kn get configmap two -o 'jsonpath={.metadata.uid}')
{ map two ''; echo "a: b: c"; } > "$manifests/moved.yaml"
map one 'a: "5"' > "$manifests/maps.yaml"
eventually 10 has_warning InvalidManifest "$manifests/moved.yaml: line 6: invalid YAML"
eventually_equal 5 '{"a":"5"}' data one
{ map two ''; map typo '' | sed 's/^data/dta/'; } > "$manifests/moved.yaml"
eventually 10 has_warning FailedApplyManifest "$manifests/moved.yaml: line 6: cannot apply ConfigMap \"typo\""
map two '' > "$manifests/moved.yaml"
moved_to() { kn get configmap two -o 'jsonpath={.metadata.annotations.coracle\.io/manifest}'; }
eventually_equal 10 moved.yaml moved_to
equal "the object that moved" "$(kn get configmap two -o 'jsonpath={.metadata.uid}')" "$two"

# A change of an immutable field replaces a Job, unless its new version is invalid, and never a claim.
immutable() {  # immutable WORD RESTART_POLICY
  cat << YAML > "$manifests/immutable.yaml"
{apiVersion: batch/v1, kind: Job, metadata: {name: once, namespace: $NS}, spec: {template: {spec: {restartPolicy: $2,
  nodeSelector: {absent: label}, containers: [{name: main, image: "$1"}]}}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: $NS}, spec: {storageClassName: $1,
  accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
YAML
}
job_image() { kn get job once -o 'jsonpath={.spec.template.spec.containers[0].image}'; }
claim_class() { kn get pvc data -o 'jsonpath={.spec.storageClassName}{.metadata.deletionTimestamp}'; }
immutable first Never
eventually_equal 10 first claim_class
immutable invalid Always
eventually 10 has_warning FailedApplyManifest 'cannot apply Job "once"'
equal "the Job after an invalid change" "$(job_image)" first
immutable second Never
eventually_equal 10 second job_image
eventually 10 has_warning FailedApplyManifest 'cannot apply PersistentVolumeClaim "data"'
equal "the claim" "$(claim_class)" first

# A policy that denies the update, in whatever words, or the new object, costs no running one.
job_uid() { kn get job once -o 'jsonpath={.metadata.uid}{.metadata.deletionTimestamp}'; }
deny() {  # deny OPERATION
  k apply -f - > /dev/null << YAML
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: $NS}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [batch], apiVersions: [v1], operations: [$1], resources: [jobs]}]}
  validations: [{expression: "object.metadata.namespace != '$NS'", message: "field is immutable at $1"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: $NS}
spec: {policyName: $NS, validationActions: [Deny]}
YAML
}
job=$(job_uid)
deny CREATE
immutable third Never
eventually 10 has_warning FailedApplyManifest 'field is immutable at CREATE'
equal "the Job whose replacement is denied" "$(job_uid)" "$job"
immutable second Never
sed -i 's/name: once,/name: once, labels: {a: before},/' "$manifests/immutable.yaml"
eventually_equal 10 before kn get job once -o 'jsonpath={.metadata.labels.a}'  # The denied version is no longer retried.
deny UPDATE
sed -i 's/a: before/a: after/' "$manifests/immutable.yaml"
eventually 10 has_warning FailedApplyManifest 'field is immutable at UPDATE'
equal "the Job whose update is denied" "$(job_uid)" "$job"
k delete validatingadmissionpolicy,validatingadmissionpolicybinding "$NS" > /dev/null

# Only what the files have made is pruned, after a minute, and no data unless an annotation asks for it.
claim() { echo "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $1, namespace: $2, annotations: {${3:-}}},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}"; }
cat > "$manifests/data.yaml" << YAML
{apiVersion: v1, kind: Namespace, metadata: {name: $NS-data}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: $NS-lamps}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: $NS-marked, annotations: {coracle.io/prune: "true"}}}
---
$(claim marked "$NS-marked" 'coracle.io/prune: "false"')
---
{apiVersion: v1, kind: Namespace, metadata: {name: $NS-whole, annotations: {coracle.io/prune: "true"}}}
---
$(claim inside "$NS-whole")
---
$(claim scratch "$NS" 'coracle.io/prune: "true"')
---
$(map owner '')
$(sed '/^---/,$d; s/sensor/lamp/g; s/Sensor/Lamp/' "$manifests/types/sensor.yml")
YAML
eventually 10 k get lamps
eventually 10 kn get configmap owner
{
  claim by-hand "$NS-data"
  echo ---
  echo "{apiVersion: example.com/v1, kind: Lamp, metadata: {name: hall, namespace: $NS}}"
  echo ---
  echo "{apiVersion: example.com/v1, kind: Lamp, metadata: {name: yard, namespace: $NS-lamps}}"
  echo ---
  claim owned "$NS" | sed "s/annotations: {}/ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: owner, uid: $(kn get configmap owner -o 'jsonpath={.metadata.uid}')}]/"
} | sed '1i ---' | k create -f - > /dev/null
removed=$SECONDS
rm -r "$manifests"
eventually_equal 90 "mine owner" maps
[ $((SECONDS - removed)) -ge 59 ] || fail "pruned after $((SECONDS - removed)) s"
eventually_equal 10 "" states
eventually_equal 10 "data owned" kn get pvc -o 'jsonpath={.items[*].metadata.name}'
equal "the claim" "$(claim_class)" first
equal "the Namespace with a claim" "$(k get namespace "$NS-data" -o 'jsonpath={.status.phase}')" Active
kn get lamp hall
for kept in "PersistentVolumeClaim \"$NS/data\"" "Namespace \"$NS-data\"" 'CustomResourceDefinition "lamps.example.com"' "ConfigMap \"$NS/owner\""; do
  eventually 10 has_warning PruneSkipped "kept $kept"
done
eventually 10 has_warning PruneSkipped "kept Namespace \"$NS-lamps\", because it contains an object of the kind Lamp"
eventually 10 has_warning PruneSkipped "kept Namespace \"$NS-marked\", because it would take PersistentVolumeClaim \"marked\""
equal "what they contain" "$(k get -o name -n "$NS-lamps" lamps; k get -o name -n "$NS-marked" pvc)" $'lamp.example.com/yard\npersistentvolumeclaim/marked'
eventually_equal 30 "" k get --ignore-not-found -o name "namespace/$NS-whole"
! has_warning PruneSkipped "$NS-whole" || fail "an Event calls a deleted claim kept"
k delete --wait=false crd/lamps.example.com "namespace/$NS"-{data,lamps,marked} > /dev/null
equal "autoscalers" "$(kn get hpa -o name)" ""
eventually_equal 10 "" k get --ignore-not-found -o name crd/sensors.example.com "namespace/$NS-made"
