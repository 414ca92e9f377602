# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: tar
# Wide, deep, linked and fragmented claims are copied within the smallest memory budget, also while their entries are replaced.
# Volumes of other kinds are refused by name.
. "$TOP/tests/cluster/claims.sh"
use_server 1
mkdir -p "$WORK/$CASE"/{out,ssd/records,outside}
cd "$WORK/$CASE" || exit
peak_kib() { host "$1" cat "/proc/$(daemon_pid "$1")/status" | sed -n 's/^VmHWM:\s*\([0-9]*\).*/\1/p'; }
for n in 4 5; do
  stop_daemon $n
  start_agent $n --memory-budget 16Mi
  eventually 20 kc get --raw /api/v1/nodes/h$n/proxy/volumes/any/status
  idle[n]=$(peak_kib $n)
done
for claim in large busy; do
  create_claim $claim
  tar -c -C out . | volume import $claim - --to h4
done

python3 - "$(directory_of large 4)" "${FILES:-60000}" << 'END'
import os, sys
os.chdir(sys.argv[1])
os.makedirs("d/" * 900)
for i in range(int(sys.argv[2])):
    with open("%0200d" % i, "w") as file:
        file.write("" if i % 20 else str(i))
    if i < 3000:
        os.link(file.name, f"d/{i}")
with open("fragments", "wb") as file:
    for i in range(66000):
        file.seek(i * 16384 + (8192 if i % 50 == 0 else 0))
        file.write(b"x")
END
time volume export large large.tar
tar -df large.tar -C "$(directory_of large 4)"
time volume import large large.tar --force
time volume move large --to h5
tar -df large.tar -C "$(directory_of large 5)"
for n in 4 5; do
  echo "h$n grew by $(($(peak_kib $n) - idle[n])) KiB"
  [ $(($(peak_kib $n) - idle[n])) -lt 16384 ] || fail "h$n needed more than its budget"
done
rm large.tar

echo "not-in-the-claim" > outside/file
python3 - "$(directory_of busy 4)" "$PWD" << 'END' &
import os, pathlib, random, shutil, sys, time
os.chdir(sys.argv[1])
while not os.path.exists(sys.argv[2] + "/stop"):
    pathlib.Path("new").write_text("state")
    os.rename("new", "state")
    os.mkdir("d")
    pathlib.Path("d/file").write_text("x" * 5000)
    shutil.rmtree("d")
    for target in ("/outside", "/outside/file"):
        os.symlink(sys.argv[2] + target, "d")
        os.remove("d")
    os.mkfifo("d")
    os.remove("d")
    if random.random() < 0.02:
        time.sleep(0.02)
END
trap 'touch stop' EXIT
eventually 20 test -e "$(directory_of busy 4)/state"
# This writer is no Pod and cannot be paused, so an export succeeds only if it finds a quiet moment.
exported=0
for _ in $(seq 2000); do
  if ! volume export busy busy.tar 2> export.log; then
    contains "the refusal" "$(cat export.log)" "keeps changing"
    continue
  fi
  equal "a file that is replaced" "$(tar -xOf busy.tar ./state)" state
  ! grep -q not-in-the-claim busy.tar || fail "a symlink was followed"
  [ $((++exported)) -lt 100 ] || break
done
equal "exports" $exported 100
touch stop
wait $!

bind_claim() {  # bind_claim NAME SOURCE
  kc create -f - << END
{apiVersion: v1, kind: PersistentVolume, metadata: {name: $1}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, $2,
  storageClassName: local-path, claimRef: {namespace: $NS, name: $1},
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [h4]}]}]}}}}
END
  create_claim "$1"
  eventually_equal 20 "h4 Bound" claim_row "$1"
}
bind_claim csi 'csi: {driver: example.com, volumeHandle: one}'
refuses "CSI volumes are not supported" volume export csi -
bind_claim ssd "local: {path: $PWD/ssd/records/}"
volume import ssd busy.tar
equal "a volume on another disk" "$(volume export ssd - | tar -xO ./state)" state
refuses "only volumes of the local-path provisioner" volume move ssd --to h5
host 4 mount -t tmpfs tmpfs "$PWD/ssd/records"
volume import ssd busy.tar
equal "a whole disk" "$(host 4 cat "$PWD/ssd/records/state")" state
host 4 umount "$PWD/ssd/records"
volume ls
kc delete pvc --all
kc delete pv csi ssd
