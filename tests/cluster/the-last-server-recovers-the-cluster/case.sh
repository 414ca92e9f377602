# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Power fails everywhere and one follower returns. It is reset and keeps every acknowledged write. The two others return
# together and are fenced. Then that server is lost as well, and a scheduled backup brings the cluster back on a device
# with another name and address.
own_hosts 6 7 8 9 10
SERVERS="6 7 8"
start_server 6 "${OTHER_SERVICES[@]}"
eventually 10 test -s "$WORK/h6/kubeconfig"
export KUBECONFIG=$WORK/$CASE.laptop
cp "$WORK/h6/kubeconfig" "$KUBECONFIG"
eventually 10 is_ready 6
for n in 7 8; do start_server "$n" --join "$(address 6)" --token "$(token_on 6 create --role server)"; done
start_agent 9 --join "$(address 6)" --token "$(token_on 6 create)"
eventually 20 nodes_ready 6 4
voters() { on "$1" member list | grep -c voter; }
eventually_equal 20 3 voters 6
log_of() { cat "$WORK/h$1/log"; }
said() { grep -q "$2" "$WORK/h$1/log"; }
write() { ks "$1" create configmap "$2" -o 'jsonpath={.metadata.resourceVersion}'; }
# The agent has seen a new Pod and has reported on it.
agent_works() {
  ks "$1" run "$2" --image=coracle.local/none:1 --image-pull-policy=Never --overrides='{"spec": {"nodeName": "h9"}}'
  eventually_equal 30 ErrImageNeverPull ks "$1" get pod "$2" -o 'jsonpath={.status.containerStatuses[0].state.waiting.reason}'
}

# The flag does not split a cluster that has a quorum.
stop_daemon 8
eventually 10 leader
start_server 8 --cluster-reset
eventually 20 is_ready 8
contains "reset beside a quorum" "$(log_of 8)" "the other servers have a quorum"
equal voters "$(voters 8)" 3

# With 8 stopped, an acknowledged write is in the logs of both 6 and 7.
stop_daemon 8
eventually 10 on 6 leader transfer h6
ks 6 create secret generic password --from-literal=a=secret
before=$(write 6 last)
for n in 7 6 8; do crash "$n"; done
boot 7
start_server 7
status() { on 7 status 2>&1 || true; }
names_the_reset() { status | grep -q -e --cluster-reset; }
eventually 10 names_the_reset
contains "backup" "$(host 7 "$CORACLE" backup "$WORK/h7/alone.backup" --run-dir /run/coracle)" "no quorum"
stop_daemon 7
start_server 7 --cluster-reset
eventually 20 is_ready 7
contains report "$(log_of 7)" "now a one-member cluster objects_kept="
ks 7 get configmap last
[ "$(write 7 after-reset)" -gt "$before" ] || fail "versions went back"
agent_works 7 after-reset

# Both former members stop, and stay stopped while the new cluster is out of reach.
for n in 6 8; do boot "$n"; done
launch() {  # it may end before run_daemon sees it
  # shellcheck disable=SC2046
  host "$1" timeout 60 "$CORACLE" server $(common_options "$1") --write-kubeconfig "$WORK/h$1/kubeconfig"
}
refuses "this server is a former member" launch 6 &
first=$!
refuses "this server is a former member" launch 8
wait $first
stop_daemon 7
refuses "move $WORK/h6/data/store away and start with --join" launch 6
refuses "former member" on 8 status

# One of them joins as the message says. The flag is still given and does nothing.
backups=$WORK/h7/backups
start_server 7 --cluster-reset
eventually 20 is_ready 7
mv "$WORK/h6/data/store" "$WORK/h6/former-store"
start_server 6 --join "$(address 7)" --token "$(token_on 7 create --role server)"
eventually_equal 20 2 voters 7
stop_daemon 7
mkdir "$backups"
touch -d 2099-01-01 "$backups/h7-000007-20990101T000000Z.backup" "$backups/h6-000001-20200101T000000Z.backup"
start_server 7 --cluster-reset --backup-interval 1s --backup-retention 2 --backup-dir "$backups"
eventually 20 is_ready 7
equal voters "$(voters 7)" 2

# Retention goes by number, whatever the dates say, and leaves the files of other servers.
eventually 20 said 7 "scheduled backup written.*h7-000010-"
contains status "$(status)" "scheduled backup: wrote $backups/h7-"
newest=$(find "$backups" -name 'h7-*.backup' | sort | tail -n 1)
cp "$newest" "$WORK/h10/state.backup"
cp "$WORK/h7/data/pki/secrets.key" "$WORK/h10/secrets.key"
before=$(write 7 not-in-the-backup)
stop_daemon 7
[ "$(find "$backups" -name 'h7-*.backup' | wc -l)" -le 3 ] || fail "too many are kept: $(ls "$backups")"
lacks retention "$(ls "$backups")" h7-000007
contains retention "$(ls "$backups")" h6-000001
if grep -qa -e 'PRIVATE KEY' -e "$(sed -n 2p "$WORK/h7/data/pki/ca.key")" "$WORK/h10/state.backup"; then fail "a key is readable"; fi

on10() { host 10 "$CORACLE" "$@" --data-dir "$WORK/h10/data"; }
contains verify "$(on10 backup verify "$WORK/h10/state.backup")" "decryption was not tried"
contains verify "$(on10 backup verify "$WORK/h10/state.backup" --secrets-key "$WORK/h10/secrets.key")" "decrypts it"
refuses "cannot decrypt the backup: the Secrets encryption key is not in" on10 backup verify "$WORK/h10/state.backup" --secrets-key "$WORK/h1/data/pki/secrets.key"
refuses --secrets-key on10 restore "$WORK/h10/state.backup"
contains restore "$(on10 restore "$WORK/h10/state.backup" --secrets-key "$WORK/h10/secrets.key")" "restored the CAs"

# The former servers regain a quorum after the restored one has started, and do not know its address. With --force it finds them.
stop_daemon 6
start_server 10
eventually 20 is_ready 10
stop_daemon 10
for n in 6 7; do start_server "$n"; done
eventually 20 is_ready 7
start_server 10 --force
eventually 20 is_ready 10
for n in 6 7; do eventually 20 said "$n" "this server is a former member"; eventually 20 daemon_gone "$n"; done
equal Secret "$(ks 10 get secret password -o 'jsonpath={.data.a}' | base64 -d)" secret
[ "$(write 10 after-restore)" -gt "$before" ] || fail "versions went back"
contains networks "$(ks 10 create service clusterip web --tcp=80 -o 'jsonpath={.spec.clusterIP}')" "${OTHER_DNS:0:5}"
agent_works 10 after-restore
eventually 20 ks 10 wait --for=condition=Ready node/h10 --timeout=1s
equal "Pod networks that two Nodes share" "$(ks 10 get nodes -o 'jsonpath={range .items[*]}{.spec.podCIDR}{"\n"}{end}' | sort | uniq -d)" ""

# The backup that the survivor took without a quorum has the last write, too.
stop_daemon 10
mv "$WORK/h10/data/store" "$WORK/h10/former-store"
on10 restore "$WORK/h7/alone.backup"
start_server 10
eventually 20 ks 10 get configmap last
