# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: tar mkfs.ext4
# A whole disk, a bind mount, a link, a hostPath and an NFS volume take their own export, and give the replaced files back.
# A stand-in for mount(8) binds a local directory in place of the share.
. "$TOP/tests/cluster/claims.sh"
own_hosts 6
mkdir -p "$WORK/$CASE"/{bin,in/files,disk,bound,origin,target,host,share}
cd "$WORK/$CASE" || exit
# shellcheck disable=SC2016
printf '#!/bin/sh\n[ "$3" = nfs ] && exec %s --bind "${6#*:}" "$7"\n' "$(command -v mount)" > bin/mount
chmod +x bin/mount
# shellcheck disable=SC2016
printf '#!/bin/sh\nPATH=%s/bin:$PATH exec "%s" "$@"\n' "$PWD" "$CORACLE" > daemon
chmod +x daemon
CORACLE=$PWD/daemon start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
eventually 20 nodes_ready 6 1
use_server 6
kc create namespace "$NS"
truncate -s 128M disk.img
mkfs.ext4 -q disk.img
host 6 mount -o loop "$PWD/disk.img" "$PWD/disk"
host 6 mount --bind "$PWD/origin" "$PWD/bound"
ln -s target link
claim_tree fill in/files
echo early > in/note
chown 7:8 in
tar --xattrs --sparse -cf in.tar -C in .

on_h6='nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [h6]}]}]}}'
bind_claim() {  # bind_claim NAME SOURCE
  kc create -f - << END
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: $1}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, $2,
  storageClassName: local-path, claimRef: {namespace: $NS, name: $1}}}
END
  create_claim "$1"
  eventually_equal 20 Bound kc get pvc "$1" -o 'jsonpath={.status.phase}'
}
for name in disk bound link; do bind_claim $name "local: {path: $PWD/$name}, $on_h6"; done
bind_claim host "hostPath: {path: $PWD/host}, $on_h6"
bind_claim share "nfs: {server: 127.0.0.1, path: $PWD/share}"
bind_claim unpinned "hostPath: {path: $PWD/host}"
refuses "give the PersistentVolume a nodeAffinity" volume import unpinned in.tar

files_of() { host 6 python3 "$TOP/tests/cluster/claim_tree.py" describe "$PWD/$1/files"; }
for name in disk bound link host share; do
  echo "-- $name"
  volume import $name in.tar
  volume export $name own.tar
  host 6 sh -c "echo late > $PWD/$name/note; touch $PWD/$name/added"
  refuses "use --force" volume import $name own.tar
  volume import $name own.tar --force
  equal "the files" "$(files_of $name)" "$(claim_tree describe in/files)"
  equal "the claim" "$(host 6 sh -c "cd $PWD/$name; cat note; stat -c %u:%g .; ls" | grep -v lost+found | xargs)" "early 7:8 files note"
  volume recover $name --force
  equal "the recovered file" "$(host 6 cat "$PWD/$name/note")" late
done
host 6 test -d "$PWD/disk/lost+found"
test -L link

echo "-- Kept data are copied into a claim on another file system, and are deleted on request."
id_of() { volume kept | awk -v claim="$1" '$3 == claim {print $1}'; }
for name in disk share; do
  create_claim "from-$name"
  volume recover "from-$name" "$(id_of $name)"
  same_tree in/files "$(directory_of "from-$name" 6)/files"
  volume discard "$(id_of $name)"
  host 6 test ! -e "$PWD/$name/.coracle"
done

echo "-- A file system that is mounted in a claim is neither replaced nor deleted."
inner=$(directory_of from-disk 6)/usb
mkdir "$inner"
host 6 mount -t tmpfs usb "$inner"
host 6 touch "$inner/photo"
refuses "unmount it first" volume import from-disk in.tar --force
kc delete pvc from-disk
eventually 30 eval 'kc get events -A --field-selector reason=VolumeFailedDelete | grep "unmount it first"'
host 6 test -e "$inner/photo"
host 6 umount "$inner"
eventually 90 test ! -e "$inner"
