# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: mkfs.ext4 setpriv
# A laptop retires a server and an agent. Then their whole cards are searched for every key and for a Secret. The agent's card
# cannot discard blocks. Retiring refuses to cost the quorum or a claim, and says what a device that was away still holds.
. "$TOP/tests/cluster/laptop.sh"
. "$TOP/tests/cluster/backups.sh"
own_hosts 6 7 8 9 10 20
SERVERS="6 7 8"
host 8 sh -ec "mkdir /run/card; mount -t tmpfs tmpfs /run/card"
host 9 sh -ec "mkdir /run/card; mount -t ramfs ramfs /run/card"
for n in 8 9; do
  host $n sh -ec "truncate -s 96M /run/card/image; mkfs.ext4 -q /run/card/image; mount -o loop /run/card/image '$WORK/h$n/data'"
done
first_server 6 --token retire.0123456789abcdef
for n in 7 8; do start_server $n --join "$(address 6)" --token retire.0123456789abcdef; done
eventually_equal 30 3 voters_by 6
for n in 9 10; do add_agent $n 6; done
for n in 7 8; do on $n image load "$WORK/demo.tar"; done
set_up_laptop
k create secret generic login --from-literal=password=PLANTED-first
k create -f - << END
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: app}
spec:
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}}
    spec:
      terminationGracePeriodSeconds: 0
      volumes: [{name: login, secret: {secretName: login}}, {name: scratch, emptyDir: {}}]
      containers:
      - name: main
        image: coracle.local/demo:1
        command: [sh, -c, 'cat /login/password | tee /scratch/copy /copy; exec sleep 999']
        volumeMounts: [{name: login, mountPath: /login}, {name: scratch, mountPath: /scratch}]
END
k create deployment web --image coracle.local/demo:1 --replicas 0 -- sleep 999
k patch deployment web -p '{"spec": {"replicas": 1, "template": {"spec": {"terminationGracePeriodSeconds": 0, "affinity": {"nodeAffinity":
  {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": {"matchExpressions":
  [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["h9"]}]}}]}}}}}}'
k rollout status daemonset/app --timeout 60s
k rollout status deployment/web --timeout 60s
equal "the node of the Deployment" "$(k get pods -l app=web -o 'jsonpath={..nodeName}')" h9
eventually 20 host 9 grep -q "$(printf PLANTED-first | base64)" "$WORK/h9/data/memory"
k patch secret login -p '{"stringData": {"password": "PLANTED-other"}}'  # The former cache is now in free blocks.
eventually 20 host 9 grep -q "$(printf PLANTED-other | base64)" "$WORK/h9/data/memory"
host 8 mkdir -p "$WORK/h8/data/backups"
on 8 backup "$WORK/h8/data/backups/manual.backup"

key_lines() { host "$1" sh -c "cat $WORK/h$1/data/$2" | sed 's/\\n/\n/g' | grep -A1 'BEGIN.*PRIVATE KEY' | grep -v -e BEGIN -e '^--$'; }
{
  key_lines 8 'pki/*.key'
  key_lines 9 agent.json
  host 8 cat "$WORK/h8/data/pki/secrets.key"
  sed -n 's/.*client-key-data: //p' "$WORK/h8/kubeconfig" | cut -c 50-110
  printf '%s\n' PLANTED "$(printf PLANTED-first | base64)" "$(printf PLANTED-other | base64)"
} > "$WORK/$CASE.secrets"
[ "$(wc -l < "$WORK/$CASE.secrets")" -ge 13 ] || fail "too few keys to search for"
found_on() { host "$1" sh -c "sync -f '$WORK/h$1/data'; grep -aoFf '$WORK/$CASE.secrets' /run/card/image | sort -u | wc -l"; }
[[ $(found_on 8) -ge 10 && $(found_on 9) -ge 4 ]] || fail "the search does not find the keys of working devices"
cp "$WORK/h8/kubeconfig" of-h8
chown nobody of-h8

echo "-- Refusals change nothing."
refuses 'node "h99" not found' laptop node retire h99
refuses "through h6 itself" laptop node retire h6
refuses "would be revoked" laptop node retire h6 --server "https://$(url_host 7):6443"
new_claim db 9
refuses "default/db" laptop node retire h9
volume=$(k get pvc db -o 'jsonpath={.spec.volumeName}')
k patch pv "$volume" -p '{"spec": {"persistentVolumeReclaimPolicy": "Retain"}}'
k delete pvc db
k patch pv "$volume" -p '{"spec": {"claimRef": null}}'
refuses "the volume $volume" laptop node retire h9
k patch pv "$volume" -p '{"spec": {"persistentVolumeReclaimPolicy": "Delete", "claimRef": {"namespace": "default", "name": "db", "uid": "gone"}}}'
eventually 30 host 9 test ! -e "$WORK/h9/data/storage/$volume"
k run bare --image coracle.local/demo:1 --overrides '{"spec": {"nodeName": "h9", "terminationGracePeriodSeconds": 0}}' -- sleep 999
refuses "default/bare" laptop node retire h9
k delete pod bare
on 6 leader transfer h6
stop_daemon 7
is_silent() { on 6 member list | grep 'h7.*silent'; }
eventually 20 is_silent
refuses "no quorum without h8" laptop node retire h8
start_server 7
equal "cordoned nodes" "$(k get nodes -o 'jsonpath={..unschedulable}')" ""
k create poddisruptionbudget web --selector app=web --min-available 1
refuses "disruption budget" laptop node retire h9 --timeout 1s
daemon_alive 9 || fail "the agent was stopped"
k delete poddisruptionbudget web

for n in 9 8; do
  echo "-- h$n is retired."
  eventually 20 is_ready 7
  contains "the outcome" "$(laptop node retire h$n)" "h$n is retired and reset."
  equal "keys and Secrets on the card" "$(found_on $n)" 0
  equal "the data directory" "$(host $n ls -A "$WORK/h$n/data")" lost+found
  refuses NotFound k get node h$n
  equal "its Pods" "$(host $n pgrep -c -f '^sleep 999' || true)" 0
  eventually 10 host $n umount "$WORK/h$n/data"
done
contains "a repetition" "$(laptop node retire h8)" "has already left"
equal voters "$(voters_by 6)" 2
[ ! -e "$WORK/h8/kubeconfig" ] || fail "the file of write-kubeconfig is left"
refuses "logged in" k --kubeconfig of-h8 --server "https://$(url_host 6):6443" get secret login
k rollout status deployment/web --timeout 60s

echo "-- An agent that was away erases its cache when it returns."
eventually 20 grep -q "$(printf PLANTED-other | base64)" "$WORK/h10/data/memory"
kill_daemon 10
k run stuck --image coracle.local/demo:1 --overrides '{"spec": {"nodeName": "h10"}}' -- sleep 999
on 6 node revoke h10  # It will never confirm the end of that Pod.
said=$(on 6 node retire h10 --force --timeout 20s 2>&1) || fail "$said"
contains "the outcome" "$said" "not known to be reset"
contains "the advice" "$said" "The CA need not be rotated"
start_agent 10
eventually 20 test ! -e "$WORK/h10/data/memory"

echo "-- The first server's tokens go with it."
stop_daemon 10
on 6 kubeconfig --user anna --group system:masters --server "https://$(url_host 7):6443" > .kube/config
stop_daemon 6
start_server 6 --server-token spares.0123456789abcdef
has_token() { laptop token list | grep spares; }
eventually 30 has_token
eventually 30 laptop node retire h6 --force
! has_token || fail "its server token is still valid"
