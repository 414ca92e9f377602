# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the cases about A/B updates.
. "$TOP/tests/firmware/state.sh"

# make_bundle SCRIPT: writes update.raucb with the image's root file system, in which the script has run
make_bundle() {
  rm -rf root bundle update.raucb
  mkdir bundle
  unsquashfs -quiet -no-progress -dest root "$IMAGE/rootfs.squashfs"
  mkdir -p root/etc/default
  (cd root && sh -ec "$1")
  mksquashfs root bundle/root.img -quiet -no-progress -Xcompression-level 1
  printf '%s\n' '[update]' "$(grep ^compatible= root/etc/rauc/system.conf)" '[bundle]' format=verity '[image.root]' filename=root.img \
    > bundle/manifest.raucm
  "$TOP/tools/boot/host_rauc.sh" bundle --cert "$UPDATE_KEY_DIR/cert.pem" --key "$UPDATE_KEY_DIR/key.pem" --mksquashfs-args=-noD bundle update.raucb
}

install_update() { download 1 update.raucb /var/lib/update.raucb && on 1 'rauc install /var/lib/update.raucb'; }

reboot_through() {  # reboot_through SLOTS: waits until the boot loader has started these
  local expected
  expected="$(started_slots) $1"
  on 1 'coracle node prepare-reboot --wait && { (sleep 1; reboot) > /dev/null 2>&1 & }'
  await prints "$expected" started_slots
}

primary_slot() { on 1 'rauc status --output-format=shell' | sed -n "s/^RAUC_BOOT_PRIMARY='root.\(.\)'/\1/p" | tr 01 AB; }
