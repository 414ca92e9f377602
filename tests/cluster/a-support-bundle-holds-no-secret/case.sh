# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: setpriv
# Every value with PLANTED in it is a secret, and so is each key and token of the cluster.
. "$TOP/tests/cluster/laptop.sh"
own_hosts 6 7 8 20
SERVERS=6 KUBECONFIG=$WORK/h6/kubeconfig
HTTPS_PROXY=http://user:PLANTED-proxy@127.0.0.1:1 start_server 6 --etcd-s3 --etcd-s3-bucket backups --etcd-s3-endpoint 127.0.0.1:1 \
  --etcd-s3-access-key PLANTED-access --etcd-s3-secret-key PLANTED-s3 --etcd-s3-session-token PLANTED-session
eventually 10 is_ready 6
token=$(token_on 6 create)
PATH=$(dirname "$(command -v crun)") start_agent 7 --join "$(address 6)" --token "$token"  # Debian's nft is elsewhere.
start_agent 8 --join "$(address 6)" --token "$token"
eventually 20 nodes_ready 6 3
stop_daemon 8
set_up_laptop
laptop image load - --node h7 < "$WORK/demo.tar"
k apply -f - << END
apiVersion: v1
kind: Secret
metadata: {name: login, annotations: {note: PLANTED-note}}
stringData: {password: PLANTED-password}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {file: "first line\nPLANTED-setting\n"}
binaryData: {blob: $(echo PLANTED-blob | base64)}
---
apiVersion: coracle.io/v1
kind: UpdatePlan
metadata: {name: signed-url}
spec: {bundle: {url: "http://127.0.0.1:1/update.raucb?a=b&signature=PLANTED-signature", digest: "sha256:$(printf %064d 0)"}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: shares}
provisioner: example.com/shares
parameters: {password: PLANTED-parameter}
mountOptions: [password=PLANTED-mount]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: leaky}
spec:
  selector: {matchLabels: {app: leaky}}
  template:
    metadata: {labels: {app: leaky}, annotations: {note: PLANTED-template}}
    spec:
      nodeName: h7
      initContainers:
      - name: last-words
        image: coracle.local/demo:1
        command: [sh, -c, 'echo \${A}TED-computed | tee /dev/termination-log']
        env: [{name: A, value: PLAN}]
      containers:
      - name: probed
        image: coracle.local/demo:1
        command: [sh, -c, sleep 1000, PLANTED-argument]
        env: [{name: LITERAL, value: PLANTED-literal}]
        readinessProbe: {exec: {command: [sh, -c, 'echo PLANTED-probe \$LITERAL; false']}, periodSeconds: 1}
        livenessProbe:
          httpGet: {port: 1, path: "/PLANTED-path?key=PLANTED-query", httpHeaders: [{name: Authorization, value: PLANTED-header}]}
          failureThreshold: 1000
      - name: misspelled
        image: coracle.local/demo:1
        command: ['/\$(PASSWORD)/\$(LITERAL)']
        env: [{name: PASSWORD, valueFrom: {secretKeyRef: {name: login, key: password}}}, {name: LITERAL, value: PLANTED-other}]
---
apiVersion: v1
kind: Event
metadata: {name: careless}
involvedObject: {kind: Node, name: h7}
type: Warning
reason: DaemonError
message: "careless: PLANTED-password PLANTED-setting https://me:PLANTED-url@example.com/ $token $(k create token default)"
END
has_leaked() { k get events,pods -o json | grep "$1"; }
for text in PLANTED-computed "failed: PLANTED-probe" /PLANTED-password/; do eventually 30 has_leaked "$text"; done

laptop support-bundle bundle.tar.gz
equal "the first file" "$(tar -tzf bundle.tar.gz | sed -n 1p)" ./coracle-support/summary.txt
tar -xzf bundle.tar.gz
cd coracle-support || exit
contains "the summary" "$(cat summary.txt)" "- pod default/leaky-"
contains "the summary" "$(cat summary.txt)" "- node h7: careless: REDACTED"
contains "unreachable nodes" "$(grep -A 1 'could not be reached' summary.txt)" "- h8: "
contains "omissions" "$(cat summary.txt)" "Not collected: none"
for text in "node-name: h7" "token: REDACTED" MemAvailable "route " masq "inodes are free"; do grep -q "$text" nodes/h7/diagnostics.txt; done
grep "agent started" nodes/h7/daemon.log
grep "0 missing" nodes/h7/check.txt
grep voter cluster/members.json
grep LITERAL objects/deployments.yaml
{
  printf '%s\n' PLANTED "$(printf PLANTE | base64)" "${token##*.}" eyJhbGci "PRIVATE KEY"
  cat "$WORK"/h6/data/pki/*.key | grep -oE '[A-Za-z0-9+/]{32,}'
} > ../secrets
equal "secrets in the bundle" "$(grep -rFf ../secrets . || [ $? = 1 ])" ""
