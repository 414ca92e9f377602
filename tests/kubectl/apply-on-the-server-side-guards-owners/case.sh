# SPDX-License-Identifier: GPL-2.0-or-later
map() { printf 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: m}\ndata: %s\n' "$1"; }
map '{a: "1", b: "1"}' | kn apply --server-side --field-manager=one -f -
contains managers "$(kn get configmap m -o yaml --show-managed-fields)" "manager: one"
lacks hidden "$(kn get configmap m -o yaml)" managedFields
map '{a: "1", b: "1"}' | kn apply --server-side --field-manager=one -f - | grep -q serverside-applied
if out=$(map '{a: "2"}' | kn apply --server-side --field-manager=two -f - 2>&1); then fail "no conflict"; fi
contains conflict "$out" 'conflict with "one": .data.a'
map '{a: "2"}' | kn apply --server-side --field-manager=two --force-conflicts -f -
equal taken "$(kn get configmap m -o 'jsonpath={.data.a}')" 2
map '{}' | kn apply --server-side --field-manager=one -f -
equal "dropped what was its own alone" "$(kn get configmap m -o 'jsonpath={.data}')" '{"a":"2"}'
# From the old kind of apply to the new one.
printf 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: second}\ndata: {a: "1", b: "1"}\n' > "$WORK/n.yaml"
kn apply -f "$WORK/n.yaml"
sed -i 's/a: "1"/a: "2"/' "$WORK/n.yaml"
kn apply --server-side -f "$WORK/n.yaml"
equal moved "$(kn get configmap second -o 'jsonpath={.data.a}')" 2
sed -i 's/, b: "1"//' "$WORK/n.yaml"
kn apply --server-side -f "$WORK/n.yaml"
equal dropped "$(kn get configmap second -o 'jsonpath={.data}')" '{"a":"2"}'
# What others set in the meantime stays: a label, a scale, what the server chose.
printf '%s\n' 'apiVersion: v1' 'kind: Service' 'metadata: {name: s}' 'spec: {ports: [{port: 80}]}' --- \
  'apiVersion: apps/v1' 'kind: Deployment' 'metadata: {name: d}' 'spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}},' \
  '  spec: {containers: [{name: c, image: "coracle.local/demo:1"}]}}}' --- 'apiVersion: batch/v1' 'kind: Job' 'metadata: {name: j}' \
  'spec: {suspend: true, template: {spec: {restartPolicy: Never, containers: [{name: c, image: "coracle.local/demo:1"}]}}}' > "$WORK/o.yaml"
kn apply -f "$WORK/o.yaml"
kn label service s made=by-hand
kn scale deployment d --replicas=0
equal "moved without a word" "$(kn apply --server-side -f "$WORK/o.yaml" 2>&1 | sed /serverside-applied/d)" ""
equal "kept label" "$(kn get service s -o 'jsonpath={.metadata.labels.made}')" by-hand
equal "kept scale" "$(kn get deployment d -o 'jsonpath={.spec.replicas}')" 0
sed -i 's/{port: 80}\]/&, type: NodePort/' "$WORK/o.yaml"
kn apply --server-side -f "$WORK/o.yaml"  # a default is nobody's
