# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the cases with three servers, which differ from their images only by a coracle.yaml. Device 1 creates the cluster.

provision() {  # provision N
  printf '%s\n' 'role: server' 'token: abcdef.0123456789abcdef' "node-label: [site=site-$1]" > coracle.yaml
  [ "$1" = 1 ] || echo "join: [$(address_of 1), $(address_of 2), $(address_of 3)]" >> coracle.yaml
  board provision "$1" coracle.yaml
}

members() { on "$1" 'coracle member list'; }  # members N
voters() { members "$1" | grep -cw voter; }   # voters N
leader() {  # leader N: the number of the device that device N takes for it
  local name n
  name=$(members "$1" | awk '$NF == "leader" {print $1}')
  for n in 1 2 3; do [ "$(node_name $n)" != "$name" ] || echo $n; done | grep .
}

# One Pod on each node, which serves the node's name.
deploy_service() {
  k apply -f - << 'END'
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: main
        image: coracle.local/demo:1
        command: [sh, -c, 'echo $NODE > /www/index.html; exec httpd -f -p 8080 -h /www']
        env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
        volumeMounts: [{name: www, mountPath: /www}]
      volumes: [{name: www, emptyDir: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  type: NodePort
  selector: {app: web}
  ports: [{port: 80, targetPort: 8080, nodePort: 30080}]
END
}

# Prints which nodes answer 20 requests to the node port of device N. Fails if one request does.
backends() {  # backends N
  for _ in {1..20}; do curl -fsS --noproxy '*' --max-time 10 "http://$(address_of "$1"):30080/" || return; done | sort -u | xargs
}
names() { for n; do node_name "$n"; done | sort -u | xargs; }  # names N...
pod_on() { k get pods --field-selector "spec.nodeName=$(node_name "$1")" -o name; }
containers() { k get pods -o 'jsonpath={.items[*].status.containerStatuses[0].containerID}' --field-selector "spec.nodeName!=$(node_name "$1")"; }

form_cluster() {
  for n in 1 2 3; do provision $n; done
  # One device comes up before the cluster exists, and one after.
  power_on 2
  on 2 'until grep -qs "cannot join" /run/coracle/coracle.log; do sleep 2; done'
  power_on 1
  wait_until_healthy 1
  power_on 3
  wait_until_healthy 2
  wait_until_healthy 3
  await prints 3 voters 1
  equal "positions of the column ROLE" "$(members 1 | awk 'match($0, /ROLE|voter/) {print RSTART}' | sort -u | wc -l)" 1
  use_server 1
}

check_loss_of_leader() {
  deploy_service
  k wait --for=jsonpath='{.status.numberReady}'=3 daemonset/web --timeout="${PATIENCE}s"
  for n in 1 2 3; do await prints "$(names 1 2 3)" backends $n; done

  await leader 1
  lost=$(leader 1)
  mapfile -t left < <(seq 3 | grep -vx "$lost")
  before=$(containers "$lost")
  board cut "$lost"
  cut_at=$SECONDS
  k config set-cluster coracle --server "https://$(address_of "${left[0]}"):6443"
  k create configmap written-without-the-leader --dry-run=client -o yaml > configmap.yaml
  await k apply -f configmap.yaml
  writable_after=$((SECONDS - cut_at))
  for n in "${left[@]}"; do await prints "$(names "${left[@]}")" backends "$n"; done
  served_after=$((SECONDS - cut_at))
  contains "the answer to a Pod" "$(names "${left[@]}")" "$(k exec "$(pod_on "${left[1]}")" -- wget -q -O - http://web.default.svc.cluster.local)"
  equal "the remaining containers" "$(containers "$lost")" "$before"

  power_on "$lost"
  wait_until_healthy "$lost"
  k config set-cluster coracle --server "https://$(address_of "$lost"):6443"
  await k get configmap written-without-the-leader
  await prints "$(names 1 2 3)" backends "$lost"
  echo "summary: without device $lost, a write after $writable_after s and no failed request after $served_after s"
}
