# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# image has: update.raucb rootfs.squashfs
# The layout of release 0.1.0: QEMU loads the kernel, and partition 3 is the data directory.
. "$TOP/tests/firmware/updates.sh"
mkdir -p old data/manifests
echo '{apiVersion: v1, kind: ConfigMap, metadata: {name: on-the-card, namespace: default}}' > data/manifests/old.yaml
ln -s "$IMAGE/${SYSTEM_FILES[0]}" old
truncate -s 1288M old/disk.img
printf '%s\n' '4MiB,4MiB,c,*' 8MiB,256MiB,83 264MiB,1024MiB,83 | sfdisk --quiet old/disk.img
mkfs.vfat -F 12 -s 4 -n BOOT --offset 8192 old/disk.img 4096
dd if="$IMAGE/rootfs.squashfs" of=old/disk.img bs=1M seek=8 conv=notrunc
mke2fs -q -F -t ext4 -L coracle-data -d data -E offset=$((264 << 20)) old/disk.img 1G

flash 1 old
start_board
equal "the card's file" "$(on 1 'cat /var/lib/coracle/manifests/old.yaml')" "$(cat data/manifests/old.yaml)"
create_state
cp "$IMAGE/update.raucb" .
download 1 update.raucb /var/lib/update.raucb
! on 1 'rauc install /var/lib/update.raucb' || fail "an update was installed without a second slot"
board off 1
cmp -n 512 old/disk.img device-1/disk.img
power_on 1
check_state
