#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Mounts the kernel's file systems, the boot partition and the data partition, which a device creates at its first boot.
disk=/dev/vda
options=noatime,errors=remount-ro

# The partition table is written last, in one sector. So a partition that it lists has a complete file system and is never
# formatted again, and a power cut before that only repeats the work.
create_data_partition() {
  for last in /sys/block/vda/vda*; do :; done
  start=$(($(cat "$last/start") + $(cat "$last/size")))
  if [ $(($(cat /sys/block/vda/size) - start)) -lt 262144 ]; then
    echo "The disk needs at least 128 MiB after the image, for the data partition."
    return 1
  fi
  echo "Creating the data partition"
  modprobe loop && losetup -o $((start * 512)) /dev/loop0 $disk &&
    /usr/bin/mke2fs -q -F -t ext4 -b 4096 -i 16384 -L data /dev/loop0 && losetup -d /dev/loop0 &&
    echo "${disk}3 : start=$start, type=83" | /usr/bin/sfdisk --quiet --append --no-reread --no-tell-kernel -W never $disk > /dev/null 2>&1 &&
    /usr/bin/partx --add --nr 3 $disk
}

mount_data_partition() {
  [ -b ${disk}3 ] || create_data_partition || return
  # The kernel replays the journal. A check is needed only if that fails, or if the kernel has recorded errors.
  if mount -t ext4 -o $options ${disk}3 /var/lib; then
    read -r errors < /sys/fs/ext4/vda3/errors_count
    [ "$errors" != 0 ] || return 0
    umount /var/lib
  fi
  /usr/bin/e2fsck -f -p ${disk}3
  [ $? -lt 4 ] && mount -t ext4 -o $options ${disk}3 /var/lib
}

mount -t proc -o nosuid,nodev,noexec proc /proc
mount -t sysfs -o nosuid,nodev,noexec sysfs /sys
mount -t cgroup2 -o nosuid,nodev,noexec cgroup2 /sys/fs/cgroup
mount -t securityfs -o nosuid,nodev,noexec securityfs /sys/kernel/security
mkdir /dev/pts /dev/shm
mount -t devpts -o nosuid,noexec devpts /dev/pts
for directory in /run /var/log; do mount -t tmpfs -o nosuid,nodev,mode=755 tmpfs $directory; done
for directory in /tmp /dev/shm; do mount -t tmpfs -o nosuid,nodev tmpfs $directory; done
ln -s /proc/self/fd /dev/fd
modprobe -a virtio_rng virtio_console virtio_net crc32c_generic ext4 vfat nls_cp437 nls_ascii

# Without its provisioning file a device that should join would found a cluster, so services.sh needs both partitions.
mount -t vfat -o ro,umask=077 ${disk}1 /boot && mount_data_partition && touch /run/partitions-mounted
