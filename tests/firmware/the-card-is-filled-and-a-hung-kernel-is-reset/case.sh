# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# image has: update.raucb rootfs.squashfs
flash 1
power_on 1
wait_until_healthy 1
mib=$(on 1 'df -m /var/lib/coracle' | awk 'END {print $2}')
[ "$mib" -gt 3300 ] || fail "the data partition has $mib MiB of a card of 4096"
seed=$(on 1 'md5sum /var/lib/seedrng/seed.*') boot=$(boot_id)

# shellcheck disable=SC2016
on 1 'until [ "$(cut -d. -f1 /proc/uptime)" -gt 130 ]; do sleep 5; done'  # twice the watchdog's period
equal "the boot" "$(boot_id)" "$boot"

# One system call takes all memory: a program that grows in steps can thrash on its own code and never run out.
on 1 'sysctl -w kernel.panic=0 vm.panic_on_oom=2 vm.overcommit_memory=1
  (sleep 1; dd if=/dev/zero bs=1024M count=1) > /dev/null 2>&1 &'
await console_has "end Kernel panic"
await has_rebooted "$boot"
wait_until_healthy 1
console_has "Seeding 256 bits" || fail "the saved random seed was not used"
[ "$(on 1 'md5sum /var/lib/seedrng/seed.*')" != "$seed" ] || fail "the random seed would be used twice"
