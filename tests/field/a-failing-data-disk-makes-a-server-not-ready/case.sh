# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: mkfs.ext4 fsfreeze
# The card of one of three servers hangs, recovers and turns read-only. Its Node and `coracle status` name each cause, and its
# Pod runs on with DNS. It votes again when the card is writable. Then the card of a server that is alone turns read-only.
SERVERS="6 7 8"
own_hosts 6 7 8 9
clean_up() { host 8 fsfreeze -u "$WORK/h8/data" 2> /dev/null || true; drop_own_hosts "$1"; }
trap 'clean_up $?' EXIT
mount_card() { host "$1" mount -o loop,errors=remount-ro "$WORK/h$1/card" "$WORK/h$1/data"; }
for n in 8 9; do
  truncate -s 128M "$WORK/h$n/card"
  mkfs.ext4 -q "$WORK/h$n/card"
  mount_card $n
  host $n "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data"
done
break_card() { echo test > "/sys/fs/ext4/$(basename "$(host "$1" findmnt -no SOURCE "$WORK/h$1/data")")/trigger_fs_error"; }
status() { host "$1" "$CORACLE" status --data-dir "$WORK/h$1/data" --kubeconfig "$WORK/h$1/kubeconfig" --pid-file "$WORK/h$1/coracle.pid" "${@:2}"; }
status_names() { [[ $(status "$1" 2>&1 || true) == *"$2"*dmesg* ]]; }
container() { host "$1" pgrep -f '^sleep 4711'; }
start_app() {  # start_app SERVER NODE
  eventually 20 ks "$1" run app --image coracle.local/demo:1 --overrides "{\"spec\": {\"nodeName\": \"h$2\"}}" --command -- sleep 4711
  eventually 30 container "$2"
  pid=$(container "$2")
}

token=disks1.0123456789abcdef
start_server 6 --token $token
for n in 7 8; do start_server $n --join "$(address 6)" --token $token; done
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 60 nodes_ready 6 3
start_app 6 8
ready() { ks 6 get node h8 -o 'jsonpath={.status.conditions[?(@.type=="Ready")].reason}'; }
expect_failure() {  # expect_failure REASON TEXT_OF_STATUS
  eventually_equal 60 "$1" ready
  eventually 10 status_names 8 "$2"
  equal "the container" "$(container 8)" "$pid"
}

eventually 20 on 8 leader transfer h8
host 8 fsfreeze -f "$WORK/h8/data"
eventually 60 ks 6 annotate --overwrite namespace default written=during-the-hang
expect_failure DataDiskHanging hangs
sleep 45  # a silent node would be Unknown by now
equal "the reason" "$(ready)" DataDiskHanging
host 8 fsfreeze -u "$WORK/h8/data"
eventually_equal 30 KubeletReady ready
settle

resolves_new_service() {
  eventually 20 ks 6 create service clusterip "$1" --tcp 80
  eventually 30 ks 6 exec app -- nslookup -type=a "$1.default.svc.cluster.local"
}
break_card 8
expect_failure DataDiskReadOnly "cannot write its store"
resolves_new_service first
contains "the status as JSON" "$(status 8 -o json || true)" DataDiskReadOnly
stop_daemon 8
changed=$(ks 6 get node h8 -o 'jsonpath={.status.conditions[?(@.type=="Ready")].lastTransitionTime}')
start_server 8
resolves_new_service second
expect_failure DataDiskReadOnly "cannot write its store"
equal "NotReady since" "$(ks 6 get node h8 -o 'jsonpath={.status.conditions[?(@.type=="Ready")].lastTransitionTime}')" "$changed"
equal restarts "$(ks 6 get pod app -o 'jsonpath={.status.containerStatuses[0].restartCount}')" 0

crash 8
boot 8
eventually 20 eval "[ -z \"\$(losetup -j '$WORK/h8/card')\" ]"
mount_card 8
host 8 mount -o remount,ro "$WORK/h8/data"
start_server 8
eventually 30 status_names 8 "does not vote"
host 8 mount -o remount,rw "$WORK/h8/data"
eventually 60 ks 8 get service second
eventually_equal 60 KubeletReady ready
host 8 test ! -e "$WORK/h8/data/agent.json" -a ! -e "$WORK/h8/data/memory"

# Alone, it cannot change its Node, but it serves reads and DNS.
start_server 9
export KUBECONFIG=$WORK/h9/kubeconfig
start_app 9 9
break_card 9
! ks 9 create configmap unsynced || fail "a write was acknowledged"
eventually 30 status_names 9 "cannot write its store: DataDiskReadOnly"
lacks "the advice" "$(status 9 2>&1 || true)" cluster-reset
! is_ready 9 || fail "/readyz succeeds"
ks 9 exec app -- nslookup -type=a kubernetes.default.svc.cluster.local
stop_daemon 9
# shellcheck disable=SC2046
refuses "is read-only, and there is no other server" host 9 "$CORACLE" server $(common_options 9)
equal "the container" "$(container 9)" "$pid"
