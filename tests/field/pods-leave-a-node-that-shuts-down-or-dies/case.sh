# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
own_hosts 6 7
trap 'drop_own_hosts $?; ks 1 delete node h6 h7; ks 1 -n "$NS" delete deployments --all' EXIT
token=$(new_token agent)
for n in 6 7; do
  host $n "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data"
  start_agent $n --join "$(address 1)" --token "$token" --node-label pool=failover
done
for n in 6 7; do eventually_equal 20 True node_condition $n Ready; done
deploy() {  # deploy NAME LABELS SPEC
  kn create -f - << END
apiVersion: apps/v1
kind: Deployment
metadata: {name: $1}
spec:
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1, $2}}
    spec:
      nodeSelector: {pool: failover}
      containers: [{name: c, image: coracle.local/demo:1, command: [sh, -c, 'trap exit TERM; sleep 9999 & wait']}]
      $3
END
}
running_on() { kn get pods --field-selector "spec.nodeName=h$1" --no-headers -L app | awk '$2 == "1/1" && $3 == "Running" {print $NF}' | xargs; }
uids() { kn get pods -l "app in ($1)" -o 'jsonpath={.items[*].metadata.uid}{.items[*].metadata.deletionTimestamp}'; }
k cordon h7
kn create -f - <<< '{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}'
deploy fast 'coracle.io/failover: fast' ''
deploy local 'coracle.io/failover: fast' 'volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]'
deploy named '' 'nodeName: h6'
deploy plain '' ''
deploy tolerant '' 'tolerations: [{operator: Exists, effect: NoExecute}]'
deploy shy '' 'affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {run: rival}}}]}}'
eventually_equal 20 'fast local named plain shy tolerant' running_on 6
k uncordon h7
kn run rival --image none --image-pull-policy Never --overrides '{"spec": {"nodeName": "h7"}}'

staying=$(uids local,named,shy,tolerant)
host 6 "$CORACLE" stop --data-dir "$WORK/h6/data" --pid-file "$WORK/h6/coracle.pid" --cgroup-parent "$CGROUP_PARENT-h6"
eventually_equal 20 'fast plain' running_on 7
eventually_equal 30 Unknown node_condition 6 Ready
start_agent 6
eventually_equal 20 'local named shy tolerant' running_on 6
equal "the Pods that cannot or must not move" "$(uids local,named,shy,tolerant)" "$staying"
kn delete deployment shy --cascade=foreground
kn delete pod rival

staying=$(uids fast)
stop_daemon 7
sleep 16  # Fast failover takes 12 s.
equal "the Pod of a daemon that was stopped" "$(uids fast)" "$staying"
start_agent 7
has_resumed() { [ -z "$(k get node h7 -o 'jsonpath={.metadata.annotations.coracle\.io/daemon-stopped}')" ]; }
eventually 20 has_resumed

staying=$(uids plain)
crash 7
cut_at=$SECONDS
eventually_equal 30 'fast local named tolerant' running_on 6
timed "the failover" $(((SECONDS - cut_at) * 1000)) 40000
equal "a Pod without the label" "$(uids plain)" "$staying"
