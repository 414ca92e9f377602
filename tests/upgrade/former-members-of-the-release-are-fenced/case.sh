# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Two servers still run $RELEASED and have a quorum when a third, which was reset with this release, comes back. They stop
# accepting writes, also after a restart. The same holds when a backup of $RELEASED is restored on another device.
SERVERS="6 7 8"
own_hosts 6 7 8 9
released start_server 6
eventually 10 test -s "$WORK/h6/kubeconfig"
export KUBECONFIG=$WORK/$CASE.laptop
cp "$WORK/h6/kubeconfig" "$KUBECONFIG"
eventually 10 is_ready 6
for n in 7 8; do released start_server "$n" --join "$(address 6)" --token "$(released token_on 6 create --role server)"; done
voters() { on 6 member list | grep -c voter; }
eventually_equal 20 3 voters
ks 6 create configmap kept
eventually 10 ks 8 get configmap kept
host 6 "$RELEASED" backup "$WORK/h9/state.backup" --run-dir /run/coracle
writes() { ks "$1" create configmap "written-$RANDOM"; }
is_fenced() { tail -n "+${2:-1}" "$WORK/h$1/log" | grep -q removed && ! writes "$1"; }

stop_daemon 8
eventually 20 writes 6
start_server 8 --cluster-reset
eventually 20 is_ready 8
contains "a reset beside a quorum" "$(cat "$WORK/h8/log")" "the other servers have a quorum"
stop_daemon 8
rm "$WORK/h8/data/cluster-reset-done"
cut_off 8 6 7
start_server 8 --cluster-reset
eventually 20 writes 8
ks 8 get configmap kept
eventually 20 writes 6
mend 8
for n in 6 7; do eventually 30 is_fenced "$n"; done
for n in 6 7; do
  kill_daemon "$n"
  : > "$WORK/h$n/log"
done
for n in 6 7; do released start_server "$n"; done
for n in 6 7; do eventually 30 is_fenced "$n"; done
writes 8

# That release does not record the fence.
stop_daemon 8
for n in 6 7; do
  kill_daemon "$n"
  : > "$WORK/h$n/log"
  released start_server "$n"
done
eventually 20 writes 6
cp -a "$WORK/h6/data/pki" "$WORK/h9/data/"
host 9 "$CORACLE" restore "$WORK/h9/state.backup" --data-dir "$WORK/h9/data"
# shellcheck disable=SC2046
refuses "has a quorum" host 9 timeout 60 "$CORACLE" server $(common_options 9)
writes 7
start_server 9 --force
eventually 20 ks 9 get configmap kept
for n in 6 7; do eventually 30 is_fenced "$n"; done
writes 9
