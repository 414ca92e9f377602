# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: mkfs.ext4 fsfreeze curl
# Each daemon has 64 MiB. Strangers and a namespace's user send all that once took a node down, a backup disk hangs, and the name
# server is silent. No daemon dies, nginx is always served, and an administrator's rollout completes.
stick=$WORK/h1/stick
restart_all() {  # restart_all [capped]
  local n start
  for n in $SERVERS $AGENTS; do
    ! daemon_alive "$n" || stop_daemon "$n"
    start=start_server
    [ "$n" != 4 ] || start=start_agent
    "$@" $start "$n" --device test=/dev/zero --device test=/dev/full
  done
  settle
}
clean_up() {
  host 1 fsfreeze -u "$stick" 2> /dev/null || true
  kill "${floods:-}" "${fetcher:-}" 2> /dev/null || true
  umount /etc/resolv.conf
}
echo 'nameserver 172.30.0.254' > "$WORK/silent.conf"
mount --bind "$WORK/silent.conf" /etc/resolv.conf
trap clean_up EXIT
for n in $SERVERS $AGENTS; do host "$n" mount --bind "$WORK/silent.conf" /etc/resolv.conf; done
restart_all with_memory_cap $((64 << 20))
# Unlike the reserve, this tier does not depend on which server the agent has chosen.
contains "the default budget" "$(ks 1 get --raw /metrics)" 'coracle_budget_limit{resource="memory",tier="user"} 9437184'
pids=$(for n in $SERVERS $AGENTS; do daemon_pid "$n"; done)

deploy() {  # deploy VERSION
  ks 2 --request-timeout=60s -n "$NS" apply -f - << END
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxUnavailable: 0}}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web, version: "$1"}}
    spec:
      containers:
      - name: nginx
        image: nginx
        readinessProbe: {httpGet: {port: 80}, periodSeconds: 1, timeoutSeconds: 10}
        lifecycle: {preStop: {sleep: {seconds: 25}}}
---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}
END
  "$KUBECTL" -n "$NS" rollout status deployment/web --timeout=300s
}
deploy 1
page=http://$(kn get service web -o 'jsonpath={.spec.clusterIP}')/
fetch() { host 4 curl -sS -m 30 "$page" | grep 'Welcome to nginx' > /dev/null; }
eventually 20 fetch
while :; do if fetch; then echo served; else echo missed; fi; sleep 0.3; done > "$WORK/$CASE.pages" &
fetcher=$!

mkdir "$stick"
truncate -s 32M "$stick.img"
mkfs.ext4 -q "$stick.img"
host 1 mount -o loop "$stick.img" "$stick"
host 1 fsfreeze -f "$stick"
on 1 backup "$stick/state.backup" &
backup=$!

ks 1 apply -f - << 'END'
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: unresolvable}
webhooks:
- {name: a.example.com, clientConfig: {url: "https://hook.example/"}, failurePolicy: Ignore, timeoutSeconds: 1, sideEffects: None,
   admissionReviewVersions: [v1], rules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments]}]}
END
ks 1 create namespace team
ks 1 label namespace team pod-security.kubernetes.io/enforce=restricted
ks 1 -n team create rolebinding edit --clusterrole=edit --serviceaccount=team:default
eventually 20 ks 1 -n team get serviceaccount default
ks 1 -n team create token default > "$WORK/team.token"
python3 -B "$CASES_FOLDER/$CASE/floods.py" "$WORK/team.token" team "$(address 4)" "$(address 1)" "$(address 2)" "$(address 3)" \
  > "$WORK/$CASE.floods" &
floods=$!
has_flooded() { grep -q sent "$WORK/$CASE.floods" || ! kill -0 $floods; }
eventually 120 has_flooded
kill -0 $floods

head -c 500000 /dev/zero | tr "\\0" a > "$WORK/large"
ks 3 --request-timeout=60s -n "$NS" create configmap large --from-file "$WORK/large"
deploy 2
# Whether the user's reads or its memory run out first depends on how fast the leader confirms reads.
contains "refusals" "$(ks 1 get --raw /metrics | grep -E 'resource="(memory|reads)"')" \
  'coracle_budget_refusals_total{owner="system:serviceaccounts:team",'
kill -0 $floods $fetcher $backup
for n in $SERVERS $AGENTS; do
  daemon_alive "$n" || fail "the daemon of h$n died"
  echo "h$n: $(host "$n" grep VmHWM "/proc/$(daemon_pid "$n")/status")"
done
equal "the daemons" "$(for n in $SERVERS $AGENTS; do daemon_pid "$n"; done)" "$pids"
equal "fetches of the page" "$(sort -u "$WORK/$CASE.pages")" served

clean_up
trap - EXIT
wait $backup
for n in $SERVERS $AGENTS; do host "$n" umount /etc/resolv.conf; done
ks 1 delete validatingwebhookconfiguration unresolvable
"$KUBECTL" delete namespace team --timeout=300s
kn delete deployment web
restart_all
