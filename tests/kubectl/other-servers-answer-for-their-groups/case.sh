# SPDX-License-Identifier: GPL-2.0-or-later
kn create secret generic told --from-literal=word=canary  # the audit log is written within half a minute: read last
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 30 -subj /CN=sea -keyout "$WORK/sea.key" \
  -out "$WORK/sea.crt" -addext "subjectAltName=DNS:sea.$NS.svc" 2> /dev/null
python3 ../webhook.py 172.30.0.1 9444 "$WORK/sea.crt" "$WORK/sea.key" "$WORK/sea.log" &
sea=$!
trap 'kill $sea 2> /dev/null || true; k delete apiservice v1.sea.example.com > /dev/null 2>&1 || true' EXIT
kn apply -f - <<Y
apiVersion: v1
kind: Service
metadata: {name: sea}
spec: {ports: [{port: 443, targetPort: 9444}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: sea, labels: {kubernetes.io/service-name: sea}}
addressType: IPv4
ports: [{name: "", port: 9444}]
endpoints: [{addresses: [172.30.0.1]}]
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.sea.example.com}
spec: {group: sea.example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 10, caBundle: $(base64 -w0 < "$WORK/sea.crt"), service: {namespace: $NS, name: sea}}
Y
k wait --for=condition=Available apiservice/v1.sea.example.com --timeout=120s
contains "our own" "$(k get apiservice v1.apps)" "Local"
for kubectl in $(some_kubectls); do
  contains "resources, $kubectl" "$("$kubectl" api-resources --api-group=sea.example.com)" boats
  contains "who asks, $kubectl" "$("$kubectl" -n x get bt -o name --as=ann --as-group=system:masters)" boat.sea.example.com/ann
done
contains "where its schema is" "$(k get --raw /openapi/v3)" '"apis/sea.example.com/v1":{"serverRelativeURL":"/openapi/v3/apis/sea.example.com/v1?hash=AB"}'
contains "its schema" "$(k get --raw '/openapi/v3/apis/sea.example.com/v1?hash=AB')" "Who rows."
kill $sea
eventually_equal 40 False k get apiservice v1.sea.example.com -o 'jsonpath={.status.conditions[0].status}'
refuses 'unable to handle the request' k get --raw /apis/sea.example.com/v1/boats
k delete apiservice v1.sea.example.com

contains ready "$(k get --raw '/readyz?verbose')" '[+]store ok'
contains metrics "$(k get --raw /metrics)" 'apiserver_request_total{code="200"'
eventually 40 grep -q '"name":"told"' "$WORK/data/audit.log"
lacks "the audit log" "$(cat "$WORK/data/audit.log")" "$(printf canary | base64)"
