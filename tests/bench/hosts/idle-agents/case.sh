# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Counts the bytes at the interfaces of a default and a metered agent for TRAFFIC_SECONDS, both behind NAT and each with
# one Pod. The rest of the cluster is busy. An hour includes everything periodic except what happens once a day.
duration=${TRAFFIC_SECONDS:-3600}
own_hosts 6 7 8 9
make_site 6 7
make_site 8 9
start_agent 7 --join "$(address 1)" --token "$(new_token agent)"
start_agent 9 --join "$(address 1)" --token "$(new_token agent)" --metered
host 1 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h1/data" --run-dir /run/coracle > /dev/null
eventually 10 ks 1 -n "$NS" get serviceaccount default
for n in 7 9; do web_pod "$n"; done
ks 1 -n "$NS" create -f - > /dev/null << END
apiVersion: apps/v1
kind: Deployment
metadata: {name: scaled}
spec:
  selector: {matchLabels: {app: scaled}}
  template:
    metadata: {labels: {app: scaled}}
    spec:
      nodeName: h1
      containers: [{name: main, image: "coracle.local/demo:1", command: [sleep, "100000"], resources: {requests: {cpu: 10m}}}]
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: {name: scaled}
spec: {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: scaled}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: inside}
spec: {podSelector: {}, ingress: [{from: [{podSelector: {}}]}]}
END
for n in 7 9; do eventually 30 pod_is_ready "$n"; done
PYTHONPATH=$TOP/tests/cluster python3 -B "$TOP/tests/bench/hosts/idle-agents/busy.py" "$(address 2)" "$NS" &
busy=$!
sleep 30
first=("$(uplink_bytes 7)" "$(uplink_bytes 9)")
for ((passed = 0; passed < duration; passed += 60)); do
  sleep 60
  used=($(($(uplink_bytes 7) - first[0])) $(($(uplink_bytes 9) - first[1])))
  echo "after $((passed + 60)) s: ${used[*]} bytes"
done
kill $busy  # fails if it has ended early
for n in 7 9; do
  equal "the log of h$n" "$(via 1 logs "on-h$n")" "h$n"
  equal "times that h$n was NotReady" "$(ks 1 get events --field-selector "involvedObject.name=h$n,reason=NodeNotReady" -o name | wc -l)" 0
done
month=$((30 * 86400))
default=$((used[0] * month / passed / 1000))
metered=$((used[1] * month / passed / 1000))
echo "kB in 30 days, from $passed s: default $default (limit 100000), metered $metered (limit 20000)" | tee "$WORK/report.txt"
if [ "$default" -gt 100000 ] || [ "$metered" -gt 20000 ]; then fail "above the limit"; fi
