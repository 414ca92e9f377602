# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: curl promtool
# Port 10250 follows RBAC on the subresources of nodes, and its pages and the API server's have what the Pods did.
kn create -f - > /dev/null << 'END'
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: busy}
spec:
  terminationGracePeriodSeconds: 0
  volumes: [{name: scratch, emptyDir: {}}, {name: data, persistentVolumeClaim: {claimName: data}}]
  containers:
  - name: main
    image: coracle.local/demo:1
    command:
    - sh
    - -c
    - head -c 300000 /dev/urandom > /scratch/a; head -c 200000 /dev/urandom > /tmp/b; echo started
      && nslookup -type=a kubernetes.default.svc.cluster.local; touch /tmp/ready; exec sleep 600
    resources: {limits: {cpu: 500m, memory: 32Mi}}
    readinessProbe: {exec: {command: [ls, /tmp/ready]}, periodSeconds: 1, timeoutSeconds: 20}
    volumeMounts: [{name: scratch, mountPath: /scratch}, {name: data, mountPath: /data}]
END

lease_version() { k -n kube-system get lease kube-scheduler -o 'jsonpath={.metadata.resourceVersion}'; }
eventually 10 lease_version
first_version=$(lease_version)

account() {  # account NAME RESOURCE [NODE]: prints the token of one that may get the resource
  kn create serviceaccount "$1" > /dev/null
  k create clusterrole "$NS-$1" --verb=get --resource="$2" ${3:+--resource-name=$3} > /dev/null
  k create clusterrolebinding "$NS-$1" --clusterrole="$NS-$1" --serviceaccount="$NS:$1" > /dev/null
  kn create token "$1"
}
node() { curl -sS -m 60 --cacert "$WORK/data/pki/ca.crt" "${@:2}" "https://127.0.0.1:10250$1"; }  # node PATH OPTION...
codes() {  # codes OPTION...: the statuses of these paths
  local path
  for path in /metrics /metrics/cadvisor /stats/summary /pods /configz /healthz "/containerLogs/$NS/busy/main" "/exec/$NS/busy/main"; do
    node "$path" -o /dev/null -w '%{http_code}\n' "$@"
  done | xargs
}
scraper=$(account scraper nodes/metrics)
kn wait --for=condition=Ready pod/busy --timeout=120s > /dev/null
equal "nobody" "$(codes)" "401 401 401 401 401 401 401 401"
equal "no token" "$(node /metrics -o /dev/null -w '%{http_code}' --oauth2-bearer nonsense)" 401
equal "another audience" "$(node /metrics -o /dev/null -w '%{http_code}' --oauth2-bearer "$(kn create token scraper --audience=x)")" 401
equal nodes/metrics "$(codes --oauth2-bearer "$scraper")" "200 200 403 403 403 403 403 403"
equal nodes/proxy "$(codes --oauth2-bearer "$(account proxy nodes/proxy node-1)")" "403 403 403 200 200 200 200 403"
equal "another node" "$(codes --oauth2-bearer "$(account other nodes/metrics node-2)")" "403 403 403 403 403 403 403 403"
contains refusal "$(node /pods --oauth2-bearer "$scraper")" \
  "Forbidden (user=system:serviceaccount:$NS:scraper, verb=get, resource=nodes, subresource(s)=[pods proxy])"

# A user's certificate counts until it is revoked.
coracle() { "$CORACLE" "$@" --data-dir "$WORK/data" --run-dir "$WORK/run"; }
coracle kubeconfig --user "$NS" --group system:monitoring > "$WORK/$CASE.kubeconfig"
sed -n 's/.*client-\(certificate\|key\)-data: *//p' "$WORK/$CASE.kubeconfig" | while read -r part; do base64 -d <<< "$part"; done > "$WORK/$CASE.pem"
equal certificate "$(codes --cert "$WORK/$CASE.pem")" "200 200 403 403 403 403 403 403"
coracle credential revoke "$NS" > /dev/null
equal "revoked certificate" "$(node /metrics -o /dev/null -w '%{http_code}' --cert "$WORK/$CASE.pem")" 401

pages=$WORK/$CASE.pages
mkdir -p "$pages"
proxied() { k get --raw "/api/v1/nodes/node-1/proxy$1"; }
is_measured() { proxied /stats/summary > "$pages/summary" && python3 pages.py measured "$pages" "$NS" && proxied /metrics | grep volume_stats; }
eventually 20 is_measured
for page in metrics metrics/cadvisor metrics/probes metrics/resource metrics/slis; do
  node "/$page" --fail --oauth2-bearer "$scraper" > "$pages/${page##*/}"
  promtool check metrics < "$pages/${page##*/}"
done
k get --raw /metrics | tee "$pages/server" | promtool check metrics
k get --raw /metrics/slis | promtool check metrics
for page in pods configz; do proxied /$page > "$pages/$page"; done
python3 pages.py check "$pages" "$NS" "$TOP/tools/monitoring/alerts.yaml"
contains /runningpods "$(proxied /runningpods/)" "\"name\":\"busy\",\"namespace\":\"$NS\""
kn run crash --image=coracle.local/demo:1 --restart=Never -- sh -c 'exit 139'
kn wait --for=jsonpath='{.status.phase}'=Failed pod/crash --timeout=120s
contains "ended containers" "$(proxied /metrics)" 'kubelet_terminated_containers_total{container_type="container",exit_code="139",reason="Error"} '
lacks /runningpods "$(proxied /runningpods)" crash
contains "the proxy's health" "$(curl -sS http://127.0.0.1:10256/healthz)" '"lastUpdated":"2'
equal /proxyMode "$(curl -sS http://127.0.0.1:10249/proxyMode)" nftables

mkdir /var/log/"$NS"
head -c 3000000 /dev/urandom > "/var/log/$NS/<large>"
ln -s /etc "/var/log/$NS/out"
mkfifo "/var/log/$NS/pipe"
contains /logs/ "$(proxied /logs/)" "<a href=\"$NS/\">"
contains "a directory" "$(proxied "/logs/$NS/")" '>%3Clarge%3E</a>'
proxied "/logs/$NS/%3Clarge%3E" | cmp - "/var/log/$NS/<large>"
refuses Forbidden proxied "/logs/$NS/pipe"
refuses Forbidden proxied "/logs/$NS/out"
refuses "out/passwd" proxied "/logs/$NS/out/passwd"
equal "/logs/ without the right" "$(node /logs/ -o /dev/null -w '%{http_code}' --oauth2-bearer "$scraper")" 403
rm -r "/var/log/${NS:?}"

promtool check rules "$TOP/tools/monitoring/alerts.yaml"
promtool test rules alerts_test.yaml

equal componentstatuses "$(k get cs --no-headers 2> /dev/null | xargs)" "controller-manager Healthy ok etcd-0 Healthy ok scheduler Healthy ok"
equal "one of them" "$(k get componentstatus scheduler -o 'jsonpath={.conditions[0].type}={.conditions[0].status}')" Healthy=True
refuses NotFound k get componentstatus etcd-9
refuses MethodNotAllowed k delete --raw /api/v1/componentstatuses/scheduler
holders() { k -n kube-system get lease kube-scheduler kube-controller-manager -o 'jsonpath={.items[*].spec.holderIdentity}'; }
equal Leases "$(holders)" "node-1 node-1"
equal "the Lease is not renewed" "$(lease_version)" "$first_version"
k -n kube-system delete lease kube-scheduler > /dev/null
eventually_equal 20 "node-1 node-1" holders
k delete clusterrole,clusterrolebinding "$NS"-{scraper,proxy,other} > /dev/null
