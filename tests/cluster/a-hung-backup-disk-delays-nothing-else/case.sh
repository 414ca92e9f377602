# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: mkfs.ext4 fsfreeze
# While a backup waits for a frozen disk, a Pod with a new claim starts and the audit log is written. The server stops without
# waiting for the backup.
own_hosts 6
stick=$WORK/h6/stick
clean_up() { host 6 fsfreeze -u "$stick" 2> /dev/null || true; drop_own_hosts "$1"; }
trap 'clean_up $?' EXIT
mkdir "$stick"
truncate -s 32M "$stick.img"
mkfs.ext4 -q "$stick.img"
host 6 mount -o loop "$stick.img" "$stick"
host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data"
start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 nodes_ready 6 1

host 6 fsfreeze -f "$stick"
on 6 backup "$stick/state.backup" &
backup=$!
is_hanging() { host 6 sh -c "cat /proc/$(daemon_pid 6)/task/*/stat" | grep ') D '; }
eventually 20 is_hanging
eventually 20 ks 6 get serviceaccount default
ks 6 apply -f - << 'END'
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: user}
spec:
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  containers: [{name: main, image: "coracle.local/demo:1", command: [sleep, "9999"], volumeMounts: [{name: data, mountPath: /data}]}]
END
eventually_equal 30 Running ks 6 get pod user -o 'jsonpath={.status.phase}'
host 6 kill "$(daemon_pid 6)"
eventually 20 grep -q persistentvolumeclaims "$WORK/h6/data/audit.log"
eventually 20 test ! -e "$WORK/h6/coracle.pid"
host 6 fsfreeze -u "$stick"
! wait $backup || fail "a backup that was never written succeeded"
