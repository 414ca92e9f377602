# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: openssl curl ss
# Two agents with the same private address, each behind its own router. Every server reaches both.
. "$TOP/tests/cluster/nat.sh"
own_hosts 6 7 8 9
make_site 6 7
make_site 8 9
for n in 7 9; do start_agent "$n" --join "$(address 1)" --token "$(new_token agent)"; done
eventually 10 ks 1 -n "$NS" get serviceaccount default
for n in 7 9; do web_pod "$n"; done
ks 1 -n "$NS" create -f - > /dev/null << END
apiVersion: v1
kind: Service
metadata: {name: site}
spec:
  selector: {host: h7}
  ports: [{name: web, port: 80, targetPort: 8080}, {name: tls, port: 443, targetPort: 8443}]
END
for n in 7 9; do eventually 30 pod_is_ready "$n"; done
eventually 10 ks 1 get --raw "/api/v1/namespaces/$NS/services/site:web/proxy/"

for server in $SERVERS; do
  for n in 7 9; do
    equal "log of h$n by h$server" "$(via "$server" logs "on-h$n" | head -n 1)" "h$n"
    equal "Pod proxy to h$n by h$server" "$(via "$server" get --raw "/api/v1/namespaces/$NS/pods/on-h$n/proxy/")" "h$n"
  done
  equal "exec by h$server" "$(head -c 1000000 /dev/zero | via "$server" exec -i on-h9 -- cat | wc -c)" 1000000
  equal "Service proxy by h$server" "$(via "$server" get --raw "/api/v1/namespaces/$NS/services/site:web/proxy/")" h7
  contains "node proxy by h$server" "$(via "$server" get --raw /api/v1/nodes/h9/proxy/stats/summary)" '"nodeName":"h9"'
  contains "cAdvisor by h$server" "$(via "$server" get --raw /api/v1/nodes/h9/proxy/metrics/cadvisor)" 'pod="on-h9"'
  contains "metrics by h$server" "$(via "$server" top node h7)" h7
done

# Through a server that has to ask another.
far=$(one_other_than "$(server_of 7)")
: > "$WORK/attached"
# shellcheck disable=SC2094
{ echo hello; eventually 10 grep -q "got hello" "$WORK/attached"; } |
  KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false "$KUBECTL" --server "https://$(url_host "$far"):6443" -n "$NS" attach -i on-h7 \
    >> "$WORK/attached" 2>&1 &
eventually 10 grep -q "got hello" "$WORK/attached"
kill $! 2> /dev/null || true
"$KUBECTL" --server "https://$(url_host "$far"):6443" -n "$NS" port-forward pod/on-h7 18700:8080 > "$WORK/forward" 2>&1 &
eventually 10 grep -q 127.0.0.1:18700 "$WORK/forward"
equal port-forward "$(curl -s -m 60 http://127.0.0.1:18700/)" h7
kill $!
refuses "connection refused" via "$far" get --raw "/api/v1/namespaces/$NS/pods/on-h7:81/proxy/"

# Admission, conversion and an aggregated API, served in the Pod's network namespace.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=site -days 2 \
  -addext "subjectAltName=DNS:site.$NS.svc" -keyout "$WORK/site.key" -out "$WORK/site.crt" 2> /dev/null
host 7 nsenter -t "$(host 7 pgrep -ox httpd)" -n python3 "$TOP/tests/cluster/$CASE/extension.py" "$WORK/site.crt" "$WORK/site.key" &
disown $!
bundle=$(base64 -w0 "$WORK/site.crt")
schema='schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}'
eventually 10 ks 1 get --raw "/api/v1/namespaces/$NS/services/https:site:tls/proxy/"
cat > "$WORK/extensions.yaml" << END
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: site}
webhooks:
- name: site.example.com
  clientConfig: {service: {namespace: $NS, name: site}, caBundle: $bundle}
  rules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [secrets]}]
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NS}}
  sideEffects: None
  admissionReviewVersions: [v1]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: pumps.site.example.com}
spec:
  group: site.example.com
  scope: Namespaced
  names: {kind: Pump, plural: pumps}
  versions: [{name: v1, served: true, storage: true, $schema}, {name: v2, served: true, storage: false, $schema}]
  conversion:
    strategy: Webhook
    webhook: {conversionReviewVersions: [v1], clientConfig: {service: {namespace: $NS, name: site}, caBundle: $bundle}}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.far.example.com}
spec: {group: far.example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 1, caBundle: $bundle,
       service: {namespace: $NS, name: site}}
END
ks 1 create --validate=false -f "$WORK/extensions.yaml" > /dev/null
echo '{"apiVersion": "site.example.com/v1", "kind": "Pump", "metadata": {"name": "a"}}' > "$WORK/pump.json"
eventually 10 ks 1 create --raw "/apis/site.example.com/v1/namespaces/$NS/pumps" -f "$WORK/pump.json"
for server in $SERVERS; do
  refuses "refused behind NAT" via "$server" create secret generic any
  contains "conversion by h$server" "$(via "$server" get --raw "/apis/site.example.com/v2/namespaces/$NS/pumps/a")" "converted behind NAT"
  eventually_equal 20 '"served behind NAT"' via "$server" get --raw /apis/far.example.com/v1/things
done
ks 1 delete -f "$WORK/extensions.yaml" > /dev/null

# An endpoint that only claims to be on the node does not open the site's network.
host 6 busybox httpd -p "$(in_url "$PRIVATE_ROUTER"):8080" -h "$WORK"
ks 1 -n "$NS" create -f - > /dev/null << END
apiVersion: v1
kind: Service
metadata: {name: claimed}
spec: {ports: [{name: web, port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: claimed, labels: {kubernetes.io/service-name: claimed}}
addressType: $(either IPv4 IPv6)
ports: [{name: web, port: 8080}]
endpoints: [{addresses: ["$PRIVATE_ROUTER"], nodeName: h7}]
END
refuses "$(in_url "$PRIVATE_ROUTER"):8080 is neither a Pod of this node" via "$far" get --raw "/api/v1/namespaces/$NS/services/claimed:web/proxy/pump.json"

# Revocation ends a stream that no other check would: one to a Service.
via 1 exec on-h7 -- sh -c 'mkdir /www/cgi-bin; printf "#!/bin/sh\necho; while echo tick; do sleep 1; done" > /www/cgi-bin/ticks; chmod +x /www/cgi-bin/ticks'
"$KUBECTL" --server "https://$(url_host "$far"):6443" get --raw "/api/v1/namespaces/$NS/services/site:web/proxy/cgi-bin/ticks" > "$WORK/ticks" 2>&1 &
ticks=$!
eventually 10 grep -q tick "$WORK/ticks"
on 1 node revoke h7 > /dev/null
eventually 10 eval "! kill -0 $ticks"

host 8 nft insert rule "$(either ip ip6)" site through drop
began=$(milliseconds)
refuses 'no tunnel to node "h9" answered' via 1 exec on-h9 -- true
timed "the error for an unreachable node" $(($(milliseconds) - began)) 20000

crash 7
crash 9
ks 1 -n "$NS" delete pods --all --force > /dev/null 2>&1
ks 1 delete node h7 h9 > /dev/null
