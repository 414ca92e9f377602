# SPDX-License-Identifier: GPL-2.0-or-later
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 30 -subj /CN=hook -keyout "$WORK/hook.key" \
  -out "$WORK/hook.crt" -addext "subjectAltName=IP:172.30.0.1,DNS:hook.$NS.svc" 2> /dev/null
python3 ../webhook.py 172.30.0.1 9443 "$WORK/hook.crt" "$WORK/hook.key" "$WORK/reviews" &
hook=$!
trap 'kill $hook 2> /dev/null || true; k delete mutatingwebhookconfigurations,validatingwebhookconfigurations --all > /dev/null 2>&1 || true' EXIT
AUTHORITY=$(base64 -w0 < "$WORK/hook.crt")
k label namespace "$NS" hooked=yes
# A Service without a selector leads to a process beside the cluster.
kn apply -f - <<'Y'
apiVersion: v1
kind: Service
metadata: {name: hook}
spec: {ports: [{name: https, port: 443, targetPort: 9443}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: hook, labels: {kubernetes.io/service-name: hook}}
addressType: IPv4
ports: [{name: https, port: 9443}]
endpoints: [{addresses: [172.30.0.1]}]
Y
# webhook NAME PATH RESOURCE OPERATIONS [MORE]: one webhook, reached by the Service
webhook() {
  cat <<Y
- name: $1.example.com
  clientConfig: {service: {namespace: $NS, name: hook, path: $2}, caBundle: $AUTHORITY}
  rules: [{operations: [$4], apiGroups: ["*"], apiVersions: ["*"], resources: [$3]}]
  namespaceSelector: {matchLabels: {hooked: "yes"}}
  sideEffects: None
  admissionReviewVersions: [v1]
${5:+  $5}
Y
}
configure() {  # configure Mutating|Validating NAME; the webhooks on standard input
  { printf 'apiVersion: admissionregistration.k8s.io/v1\nkind: %sWebhookConfiguration\nmetadata: {name: %s}\nwebhooks:\n' "$1" "$2"; cat; } | k apply -f -
}
eventually 10 curl -sk https://172.30.0.1:9443/

{ webhook first /first configmaps CREATE 'reinvocationPolicy: IfNeeded'; webhook second /second configmaps CREATE; } | configure Mutating change
kn create configmap one --from-literal=a=b --dry-run=client -o yaml | sed 's/^metadata:/metadata:\n  labels: {mine: "1"}/' > "$WORK/one.yaml"
kn apply -f "$WORK/one.yaml"
equal "changed by both, and the first asked again" "$(kn get cm one -o 'jsonpath={.metadata.labels}')" '{"first":"after","mine":"1","second":"yes"}'
webhook side /sidecar pods CREATE | configure Mutating change
kn run two --image=coracle.local/demo:1 --command -- sleep 60
equal "a container more" "$(kn get pod two -o 'jsonpath={.spec.containers[*].name}')" "two side"
equal "with the mount that all get" "$(kn get pod two -o 'jsonpath={.spec.containers[1].volumeMounts[0].mountPath}')" /var/run/secrets/kubernetes.io/serviceaccount
k delete mutatingwebhookconfiguration change

webhook judge /refuse '"*"' '"*"' | configure Validating judge
refuses 'admission webhook "judge.example.com" denied the request: the mood is bad' kn create -f - <<'Y'
---
{kind: ConfigMap, apiVersion: v1, metadata: {name: bad, labels: {mood: bad}}}
Y
refuses 'denied the request: the mood is bad' kn label cm one mood=bad
kn label cm one mood=good
python3 - "$WORK/reviews" <<'P'
import json, sys
last = [json.loads(line)["review"]["request"] for line in open(sys.argv[1])][-1]
assert last["operation"] == "UPDATE" and last["resource"] == {"group": "", "version": "v1", "resource": "configmaps"}, last
assert last["kind"] == {"group": "", "version": "v1", "kind": "ConfigMap"} and last["name"] == "one", last
assert last["object"]["metadata"]["labels"]["mood"] == "good" and "mood" not in last["oldObject"]["metadata"]["labels"], last
assert last["oldObject"]["metadata"]["resourceVersion"] and last["options"]["kind"] == "UpdateOptions", last
assert "system:authenticated" in last["userInfo"]["groups"] and last["dryRun"] is False, last
P
kn label cm one mood=fair --overwrite --dry-run=server
grep -q '"dryRun": true' "$WORK/reviews" || fail "a dry run is not told"
webhook judge /refuse-all configmaps DELETE | configure Validating judge
refuses 'admission webhook "judge.example.com" denied the request without explanation' kn delete cm one
refuses 'denied the request without explanation' kn delete cm --all
webhook judge /refuse-all pods/exec CONNECT | configure Validating judge
kn wait --for=condition=Ready pod/two --timeout=120s
refuses 'denied the request without explanation' kn exec two -c two -- true
webhook judge /refuse-all '"pods/*"' CREATE | configure Validating judge
equal "an exec by POST is no CREATE" "$(KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false kn exec two -c two -- echo ran)" ran
echo '{"apiVersion": "policy/v1beta1", "kind": "Eviction", "metadata": {"name": "two"}}' > "$WORK/eviction.json"
refuses 'without explanation' k create --raw "/api/v1/namespaces/$NS/pods/two/eviction" -f "$WORK/eviction.json"
python3 - "$WORK/reviews" "$NS" <<'P'
import json, sys
eviction = [json.loads(line)["review"]["request"] for line in open(sys.argv[1])][-1]["object"]
assert eviction["apiVersion"] == "policy/v1" and eviction["metadata"]["namespace"] == sys.argv[2], eviction
P
webhook guard /refuse-all pods/exec CONNECT | configure Mutating guard
refuses '"guard.example.com" denied the request' kn exec two -c two -- true
k delete mutatingwebhookconfiguration guard
webhook judge /warn configmaps UPDATE | configure Validating judge
contains warned "$(kn label cm one a=b 2>&1)" "Warning: mind the gap"
# Nothing listens at the second endpoint. It fails one write, and is avoided from then on.
ip addr add 172.30.0.77/32 dev lan0
kn patch endpointslice hook -p '{"endpoints": [{"addresses": ["172.30.0.1"]}, {"addresses": ["172.30.0.77"]}]}'
failures=0
for round in {1..12}; do kn label cm one "round=$round" --overwrite || failures=$((failures + 1)); done
ip addr del 172.30.0.77/32 dev lan0
[ $failures -le 1 ] || fail "$failures writes were sent to the dead endpoint"
kn patch endpointslice hook -p '{"endpoints": [{"addresses": ["172.30.0.1"]}]}'

webhook judge /slow configmaps UPDATE 'timeoutSeconds: 1' | configure Validating judge
refuses "failed calling webhook \"judge.example.com\": failed to call webhook: Post \"https://hook.$NS.svc:443/slow?timeout=1s\": context deadline exceeded" kn label cm one c=d
webhook judge /broken configmaps UPDATE 'failurePolicy: Ignore' | configure Validating judge
kn label cm one e=f
webhook judge /broken configmaps UPDATE | configure Validating judge
refuses 'received invalid webhook response' kn label cm one g=h
kill $hook
refuses 'failed calling webhook' kn label cm one i=j
k label namespace "$NS" hooked-
kn label cm one k=l
k delete validatingwebhookconfiguration judge
