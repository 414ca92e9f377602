# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
kn create configmap page --from-literal=index.html=first > /dev/null
kn create secret generic word --from-literal=word=sesame > /dev/null
# More Services than one page of a list has.
for i in $(seq 1 25); do echo "{apiVersion: v1, kind: Service, metadata: {name: s$i}, spec: {ports: [{port: 80}]}}"; echo ---; done |
  kn create -f - > /dev/null
stop_daemon 1
start_node 1
kn apply -f - > /dev/null << YAML
apiVersion: v1
kind: PersistentVolume
metadata: {name: $NS}
spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Mi}, hostPath: {path: $WORK/volume, type: DirectoryOrCreate}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      nodeSelector: {kubernetes.io/hostname: h2}
      containers:
      - name: web
        image: coracle.local/demo:1
        command: [sh, -c, 'echo \$WORD | tee /data/word; exec httpd -f -p 8080 -h /page']
        envFrom: [{secretRef: {name: word}, prefix: X}]
        env: [{name: WORD, valueFrom: {secretKeyRef: {name: word, key: word}}}]
        volumeMounts: [{name: page, mountPath: /page}, {name: data, mountPath: /data}]
      volumes: [{name: page, configMap: {name: page}}, {name: data, persistentVolumeClaim: {claimName: data}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}
---
apiVersion: v1
kind: Pod
metadata: {name: client}
spec: {nodeName: h1, containers: [{name: c, image: "coracle.local/demo:1", command: [sleep, "3600"]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: fc}
spec: {nodeName: h1, containers: [{name: c, image: "coracle.local/demo:1"}], volumes: [{name: v, fc: {wwids: [a]}}]}
YAML
kn wait --for=condition=Available deployment/web --timeout=120s > /dev/null
kn wait --for=condition=Ready pod/client --timeout=120s > /dev/null
equal "logs" "$(kn logs deployment/web --since=1h)" sesame
equal "the volume" "$(cat "$WORK/volume/word")" sesame
equal "exec with input" "$(echo in | kn exec -i client -- cat)" in
equal "standard error" "$(kn exec client -- sh -c 'echo out >&2' 2>&1 > /dev/null)" out
refuses "exit code 7" kn exec client -- sh -c 'exit 7'
eventually_equal 10 Failed kn get pod fc -o 'jsonpath={.status.phase}'
contains "the refusal" "$(kn get pod fc -o 'jsonpath={.status.message}')" "does not support spec.volumes[0].fc"

by_name() { kn exec client -- timeout 3 wget -qO- http://web/; }
eventually_equal 10 first by_name
equal "NodePort" "$(fetch 2 "$(address 1):30080")" first
for i in 1 25; do
  contains "Service s$i" "$(kn exec client -- nslookup -type=a "s$i.$NS.svc.cluster.local")" "Address: 10.96."
done
kn port-forward deployment/web 18080:8080 > /dev/null 2>&1 &
eventually_equal 10 first busybox wget -qO- http://127.0.0.1:18080/
pkill -P $!
kn patch configmap page -p '{"data":{"index.html":"second"}}' > /dev/null
eventually_equal 10 second by_name
token=$(kn exec client -- cat /var/run/secrets/kubernetes.io/serviceaccount/token)
write_kubeconfig "$WORK/pod.kubeconfig" "token: $token"
equal "the Pod's token" "$(k --kubeconfig "$WORK/pod.kubeconfig" auth whoami -o 'jsonpath={.status.userInfo.username}')" \
  "system:serviceaccount:$NS:default"

# Port 10250 asks the control plane about every client.
make_certificate stranger /CN=stranger
write_kubeconfig "$WORK/stranger.kubeconfig" "client-certificate: stranger.crt, client-key: stranger.key"
refuses Forbidden k --kubeconfig "$WORK/stranger.kubeconfig" --server "https://$(address 1):10250" get --raw /stats/summary

kn apply -f - > /dev/null << YAML
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: web},
 spec: {podSelector: {matchLabels: {app: web}}, ingress: [{from: [{podSelector: {matchLabels: {friend: "yes"}}}]}]}}
YAML
is_blocked() { ! by_name; }
eventually 10 is_blocked
kn label pod client friend=yes > /dev/null
eventually_equal 10 second by_name

for n in 1 2; do
  lacks "the log of h$n" "$(cat "$WORK/h$n/log")" "lack a permission"
  # shellcheck disable=SC2016
  rss=$(host "$n" awk '/^VmRSS/ {print $2}' "/proc/$(daemon_pid "$n")/status")
  echo "RSS of h$n: $rss KiB"
  [ "$rss" -le "$(budget_of node.rss)" ] || fail "h$n has $rss KiB"
done
