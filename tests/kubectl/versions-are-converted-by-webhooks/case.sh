# SPDX-License-Identifier: GPL-2.0-or-later
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 30 -subj /CN=hook -keyout "$WORK/dock.key" \
  -out "$WORK/dock.crt" -addext "subjectAltName=IP:172.30.0.1,DNS:dock.example" 2> /dev/null
python3 ../webhook.py 172.30.0.1 9444 "$WORK/dock.crt" "$WORK/dock.key" "$WORK/conversions" &
hook=$!
trap 'kill $hook 2> /dev/null || true; k delete crd berths.sea.example.com --wait=false > /dev/null 2>&1 || true' EXIT
AUTHORITY=$(base64 -w0 < "$WORK/dock.crt")
define() {  # define STORED CONVERSION
  cat <<Y | k apply -f -
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: berths.sea.example.com}
spec:
  group: sea.example.com
  scope: Namespaced
  names: {plural: berths, singular: berth, kind: Berth}
  conversion: $2
  versions:
  - name: v1beta1
    served: true
    storage: $([ "$1" = v1beta1 ] && echo true || echo false)
    schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, required: [place], properties: {place: {type: string}}}}}}
  - name: v1
    served: true
    storage: $([ "$1" = v1 ] && echo true || echo false)
    subresources: {status: {}, scale: {specReplicasPath: .spec.number, statusReplicasPath: .status.number}}
    selectableFields: [{jsonPath: .spec.dock}]
    schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, required: [dock, number], properties: {dock: {type: string}, number: {type: integer}}}, status: {type: object, properties: {number: {type: integer}}}}}}
Y
}
webhook() { echo "{strategy: Webhook, webhook: {conversionReviewVersions: [v2, v1], clientConfig: {url: \"https://172.30.0.1:9444/$1\", caBundle: $AUTHORITY}}}"; }
refuses 'required when strategy is set to Webhook' define v1beta1 '{strategy: Webhook}'
refuses 'must include at least one of v1, v1beta1' define v1beta1 "{strategy: Webhook, webhook: {conversionReviewVersions: [v3], clientConfig: {url: \"https://x/\"}}}"
eventually 10 curl -sk https://172.30.0.1:9444/
define v1beta1 "$(webhook convert)"
k wait --for=condition=Established crd/berths.sea.example.com --timeout=120s
old=berths.v1beta1.sea.example.com
new=berths.v1.sea.example.com

kn apply -f - <<'Y'
---
{apiVersion: sea.example.com/v1beta1, kind: Berth, metadata: {name: one, labels: {a: b}}, spec: {place: "north:1"}}
---
{apiVersion: sea.example.com/v1, kind: Berth, metadata: {name: two}, spec: {dock: south, number: 2}}
Y
equal "read as it was not written" "$(kn get $new one -o 'jsonpath={.apiVersion} {.spec}')" 'sea.example.com/v1 {"dock":"north","number":1}'
equal "written as it is not stored" "$(kn get $old two -o 'jsonpath={.apiVersion} {.spec}')" 'sea.example.com/v1beta1 {"place":"south:2"}'
kn get $new --watch -o 'jsonpath={.metadata.name}={.spec.number}{"\n"}' > "$WORK/berths" &
watch=$!
eventually 10 grep -q two=2 "$WORK/berths"
: > "$WORK/conversions"
equal listed "$(kn get $new -o 'jsonpath={.items[*].spec.dock}')" "north south"
equal "all at once" "$(wc -l < "$WORK/conversions")" 1
equal "chosen by what only one version has" "$(kn get $new --field-selector=spec.dock=south -o name)" berth.sea.example.com/two
kn patch $new one --type=merge -p '{"spec":{"number":7}}'
equal patched "$(kn get $old one -o 'jsonpath={.spec.place} {.metadata.labels.a}')" "north:7 b"
kn scale $new two --replicas=5
equal scaled "$(kn get $old two -o 'jsonpath={.spec.place}')" south:5
eventually 10 grep -q one=7 "$WORK/berths"
eventually 10 grep -q two=5 "$WORK/berths"
refuses 'spec.number' kn patch $new one --type=merge -p '{"spec":{"number":"x"}}'

# Another version is stored from now on; what is there stays readable.
define v1 "$(webhook convert)"
equal "versions that were stored" "$(k get crd berths.sea.example.com -o 'jsonpath={.status.storedVersions}')" '["v1beta1","v1"]'
kn label $old one c=d
equal "stored anew" "$(kn get $old one -o 'jsonpath={.spec.place} {.metadata.labels.c}')" "north:7 d"
refuses 'must appear in spec.versions' k patch crd berths.sea.example.com --type=json -p '[{"op":"remove","path":"/spec/versions/0"}]'
refuses 'must have the same name: three != three!' kn create -f - <<'Y'
---
{apiVersion: sea.example.com/v1beta1, kind: Berth, metadata: {name: three}, spec: {place: "broken:1"}}
Y
define v1 "$(webhook closed)"
refuses 'conversion webhook for sea.example.com/v1beta1, Kind=Berth failed: the dock is closed' kn get $new two
kill $hook
refuses 'conversion webhook for sea.example.com/v1, Kind=Berth failed: Post "https://172.30.0.1:9444/closed?timeout=30s":' kn get $old one
kill $watch
k delete crd berths.sea.example.com --timeout=120s
