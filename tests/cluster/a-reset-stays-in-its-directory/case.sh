# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: mkfs.ext4
# `coracle stop` frees the data disk. `coracle reset` asks about claims, leaves mounts, links and the user's files alone, and is
# finished by the next start after a power cut. A server that becomes an agent of its cluster keeps none of its keys.
. "$TOP/tests/cluster/backups.sh"
own_hosts 6 7
SERVERS=6
data=$WORK/h7/data outside=$WORK/h7/outside
truncate -s 96M "$WORK/h7/card"
mkfs.ext4 -q "$WORK/h7/card"
host 7 mount -o loop "$WORK/h7/card" "$data"
# shellcheck disable=SC2046
here() { host 7 "$CORACLE" "$@" $(common_options 7 | sed 's/--node-name h7//; s/--log-level.*//'); }
files() { host 7 ls -A "$data/${1:-}" | xargs; }
first_server 6

echo "-- A server becomes an agent."
start_server 7 --join "$(address 6)" --token "$(token_on 6 create --role server)"
eventually 30 nodes_ready 6 2
on 6 member remove h7
sleep 3  # It still has its token, and must not join again.
lacks "the members" "$(on 6 member list)" h7
stop_daemon 7
k delete node h7
ca_key=$(sed -n 2p "$WORK/h6/data/pki/ca.key")
host 7 grep -rqF -e "$ca_key" "$data" || fail "a server lacks the CA's key"
add_agent 7 6
! host 7 grep -rlF -e "$ca_key" -e "$(head -n 1 "$WORK/h6/data/pki/secrets.key")" "$data" || fail "the agent has the keys"
[ ! -e "$WORK/h7/kubeconfig" ] || fail "the agent has the administrator's kubeconfig"

echo "-- The disk can be unmounted as soon as the node is stopped."
new_claim db 7
k create -f - << END
{apiVersion: v1, kind: Pod, metadata: {name: app}, spec: {terminationGracePeriodSeconds: 0, nodeSelector: {kubernetes.io/hostname: h7},
  volumes: [{name: db, persistentVolumeClaim: {claimName: db}}, {name: memory, emptyDir: {medium: Memory}}],
  containers: [{name: main, image: "coracle.local/demo:1", command: [sh, -c, "echo kept > /db/note; while :; do date; done > /busy"],
    volumeMounts: [{name: db, mountPath: /db}, {name: memory, mountPath: /memory, subPath: part}]}]}}
END
volume=$(k get pvc db -o 'jsonpath={.spec.volumeName}')
for how in --now ""; do
  eventually 30 host 7 pgrep -f '^sh -c echo kept'
  device=$(host 7 findmnt -no SOURCE "$data")
  here stop $how
  host 7 umount "$data"
  [ ! -e "/sys/fs/ext4/${device##*/}" ] || fail "the file system is still in use after coracle stop $how"
  host 7 mount -o loop "$WORK/h7/card" "$data"
  start_agent 7
done

echo "-- Without a yes, nothing changes."
refuses "nothing was changed" here reset < /dev/null
contains "the question" "$(here reset <<< n 2>&1 || true)" "the claim default/db"
refuses "holds no data of Coracle" host 7 "$CORACLE" reset --data-dir "$outside" --pid-file "$WORK/h7/coracle.pid"
daemon_alive 7 || fail "the daemon was stopped"

mkdir -p "$outside"/{mounted,linked}
echo precious | tee "$outside/mounted/file" "$outside/linked/file" > /dev/null
host 7 sh -ec "cd '$data'; mkdir -p 'storage/a disk' manifests; echo '# mine' > manifests/mine.yaml
  mount --bind '$outside/mounted' 'storage/a disk'; ln -s '$outside/linked' storage/linked; ln -s '$outside/linked' images/link
  echo precious > mine; ln mine images/mine; mkdir backups; touch storage.tar.gz backups/postgres.backup"
said=$(here reset --keep-claims < /dev/null)
contains "what is left" "$said" "$data/manifests is not Coracle's own"
equal "the data directory" "$(files)" "backups claims format.json lost+found manifests mine storage storage.tar.gz"
equal "the claim" "$(host 7 cat "$data/storage/$volume/note")" kept

said=$(here reset <<< y)
contains "the mount" "$said" "storage/a disk is a mount"
contains "the link" "$said" "$outside/linked was the target"
equal "the claims" "$(files storage)" "a disk"
equal "the files outside" "$(cat "$outside"/*/file | xargs) $(host 7 cat "$data/mine")" "precious precious precious"
contains "a second reset" "$(here reset)" "nothing was erased"
host 7 sh -ec "mkdir '$data/pki'; touch '$outside/secrets.key'; ln -s '$outside/secrets.key' '$data/pki'"
refuses "keys or Secrets may be left" here reset --force

echo "-- A power cut interrupts the reset of a server."
refuses "nothing was changed" host 6 "$CORACLE" reset --data-dir "$WORK/h6/data" < /dev/null
k create secret generic before
pause_daemon 6  # The reset waits for it.
host 6 "$CORACLE" reset --force --data-dir "$WORK/h6/data" --pid-file "$WORK/h6/coracle.pid" &
eventually 10 test -e "$WORK/h6/data/reset-everything"
crash 6
boot 6
start_server 6
eventually 20 is_ready 6
refuses NotFound k get secret before
! grep -rlF -e "$ca_key" "$WORK/h6/data" || fail "the CA's key is left"

echo "-- A server from before a restore keeps its newer store and that store's key, but not the CA's."
on 6 backup "$WORK/$CASE.backup"
cp "$WORK/h6/data/pki/secrets.key" "$WORK/$CASE.key"
ca_key=$(sed -n 2p "$WORK/h6/data/pki/ca.key")
here stop
host 6 "$CORACLE" stop --now --data-dir "$WORK/h6/data" --pid-file "$WORK/h6/coracle.pid" --cgroup-parent "$CGROUP_PARENT-h6"
host 7 install -D "$WORK/$CASE.key" "$data/pki/secrets.key"
host 7 "$CORACLE" restore "$WORK/$CASE.backup" --data-dir "$data" --node-name h7
start_server 7 --force
export KUBECONFIG=$WORK/h7/kubeconfig
eventually 30 is_ready 7
k delete node h6 --ignore-not-found
start_agent 6 --join "$(address 7)" --token "$(token_on 7 create)"
eventually_equal 30 True node_condition 6 Ready
cmp "$WORK/$CASE.key" "$WORK/h6/data/former-server/secrets.key"
test -d "$WORK/h6/data/former-server/store"
! grep -rlF -e "$ca_key" "$WORK/h6/data" || fail "the agent has the CA's key"

echo "-- An interrupted discard of the free blocks is repeated at the next start."
discards() { grep -c "signing keys of the former server were erased" "$WORK/h6/log"; }
eventually 20 test ! -e "$WORK/h6/data/discard-pending"
before=$(discards)
stop_daemon 6
touch "$WORK/h6/data/discard-pending"
start_agent 6
eventually 20 test ! -e "$WORK/h6/data/discard-pending"
eventually_equal 10 $((before + 1)) discards
