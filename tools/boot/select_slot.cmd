# SPDX-License-Identifier: GPL-2.0-or-later
# U-Boot's script for A/B updates. It shares three variables with RAUC, in one sector that is written atomically.
# No update replaces this script, so it keeps the format that disks of release 0.1.0 have, unlike the Buildroot boards'.
# BOOT_x_LEFT is 9 for a slot that is marked good, 1 for one that is newly installed, and 0 for one that must not be started.
# A new slot is set to 0 before it starts, so it is left again unless the system marks it good.
# It follows the lines of rauc.sh that set the addresses, board_args and start_kernel.
virtio read ${state} 0x400 1
env import -c ${state} 0x200 BOOT_ORDER BOOT_A_LEFT BOOT_B_LEFT

for slot in ${BOOT_ORDER}; do
  if test ${slot} = A; then
    setenv left ${BOOT_A_LEFT}; setenv kernel 5; setenv root 6
  else
    setenv left ${BOOT_B_LEFT}; setenv kernel 7; setenv root 8
  fi
  setenv trial
  if test ${left} = 1; then
    setenv trial slot.trial
    setenv BOOT_${slot}_LEFT 0
    env export -c -s 0x200 ${state} BOOT_ORDER BOOT_A_LEFT BOOT_B_LEFT
    virtio write ${state} 0x400 1
  fi
  if test ${left} != 0; then
    echo "Starting slot ${slot} ${trial}"
    setenv bootargs ${board_args} quiet panic=5 cgroup_no_v1=all cryptomgr.notests cma=0 root=/dev/vda${root} rauc.slot=${slot} ${trial}
    load virtio 0:${kernel} ${kernel_at} vmlinuz && load virtio 0:${kernel} ${initrd_at} initrd && run start_kernel
  fi
done
echo "No slot can be started"
