# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# status, volume and support-bundle work beside 1,000 Nodes, and 20,000 Pods in the claim's namespace.
own_hosts 6 7
cd "$WORK/h6" || exit
export KUBECONFIG=$WORK/h6/kubeconfig
many() { python3 "$TOP/tests/cluster/many.py" "$(address 6)" default "$@"; }
timed() {
  local began=$SECONDS
  on 6 "$@"
  echo "$1 $2: $((SECONDS - began)) s" >&2
}
for n in 6 7; do host $n "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data" > /dev/null; done
with_memory_cap $((128 << 20)) start_server 6
eventually 20 is_ready 6
start_agent 7 --join "$(address 6)" --token "$(token_on 6 create --role agent)"
eventually 30 nodes_ready 6 2
k create -f - <<< '{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}'
k create -f - <<< '{apiVersion: v1, kind: Pod, metadata: {name: writer}, spec: {restartPolicy: Never,
  nodeSelector: {kubernetes.io/hostname: h6}, volumes: [{name: data, persistentVolumeClaim: {claimName: data}}],
  containers: [{name: main, image: "coracle.local/demo:1", command: [sh, -c, "echo kept > /data/note"],
  volumeMounts: [{name: data, mountPath: /data}]}]}}'
k wait --for 'jsonpath={.status.phase}=Succeeded' pod/writer --timeout 60s
k delete pod writer
equal Nodes "$(many node 1000)" 1000
equal Pods "$(many pending 20000)" 20000

timed status --kubeconfig "$KUBECONFIG" > status.txt
equal "Pods in the status" "$(grep -c ' pending-' status.txt)" 20000
timed status -o json --kubeconfig "$KUBECONFIG" > status.json
python3 -m json.tool status.json > /dev/null
contains "the list" "$(timed volume ls)" data
timed volume move data --to h7
timed volume export data "$PWD/data.tar"
equal "the claim's file" "$(tar -xOf data.tar ./note)" kept
timed volume import --force data "$PWD/data.tar"
host 6 "$CORACLE" support-bundle "$PWD/bundle.tar.gz" --kubeconfig "$KUBECONFIG"
contains "the bundle" "$(tar -tzf bundle.tar.gz)" pods
daemon_alive 6
