# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced after devices.sh: devices with Debian's RAUC at its defaults. The real fw_setenv and efibootmgr keep the boot loader's state
# in files, and load_slot chooses a slot from that state as the boot loader would.
RAUC_ROOT=$TOP/build/rauc
EFI_GLOBAL=8be4df61-93ca-11d2-aa0d-00e098032b8c
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=firmware -keyout "$BUNDLES/key" -out "$BUNDLES/crt" 2> /dev/null
RAUC_LIBRARIES=$(printf '%s:' "$RAUC_ROOT"/{,usr/}lib/*-linux-gnu*)

make_bundle() {  # make_bundle VERSION
  local content=$BUNDLES/$1
  mkdir "$content"
  { echo "$1"; head -c 64K /dev/urandom; } > "$content/root.img"
  printf '%s\n' '[update]' compatible=board "version=$1" '[image.root]' filename=root.img > "$content/manifest.raucm"
  LD_LIBRARY_PATH=$RAUC_LIBRARIES "$RAUC_ROOT/usr/bin/rauc" bundle --cert "$BUNDLES/crt" --key "$BUNDLES/key" "$content" "$content.raucb" > /dev/null
}
tool() { host "$1" "$WORK/h$1/bin/$2" "${@:3}"; }  # tool N PROGRAM ARGUMENT...
version_in() { head -n 1 "$WORK/h$1/slot-$2"; }  # version_in N SLOT
booted_slot() { cat "$WORK/h$1/booted"; }
mark_good() { tool "$1" rauc status mark-good; }

wrap_tool() {  # wrap_tool DEVICE PROGRAM ARGUMENT...
  printf '#!/bin/sh\nLD_LIBRARY_PATH=%s EFIVARFS_PATH=%s/efivars/ DBUS_SYSTEM_BUS_ADDRESS=unix:path=/run/bus exec %s %s "$@"\n' \
    "$RAUC_LIBRARIES" "$1" "$(PATH=$RAUC_ROOT/usr/bin:$RAUC_ROOT/bin type -P "$2")" "${*:3}" | install -D /dev/stdin "$1/bin/$2"
}

new_device() {  # new_device N server|agent uboot|efi [OPTION...]
  local device=$WORK/h$1 program slot number=0
  for program in rauc dbus-daemon efibootmgr; do wrap_tool "$device" $program; done
  for program in fw_printenv fw_setenv; do wrap_tool "$device" $program -c "$device/fw_env.config" -f "$device/default.env"; done
  printf '#!/bin/sh\ntouch "%s"\n' "$device/wants-reboot" | install /dev/stdin "$device/bin/reboot"
  echo "$2" > "$device/role"
  echo "$3" > "$device/loader"
  echo '{}' > "$device/registries.yaml"
  printf '%s\n' '[system]' compatible=board "bootloader=$3" mountprefix=/run/rauc "statusfile=$device/rauc.status" \
    '[keyring]' "path=$BUNDLES/crt" > "$device/system.conf"
  mkdir "$device/efivars"
  for slot in A B; do
    echo 1 > "$device/slot-$slot"
    truncate -s 1M "$device/slot-$slot"
    printf '%s\n' "[slot.root.$number]" "device=$device/slot-$slot" type=raw "bootname=$slot" >> "$device/system.conf"
    # The variable's attributes, and an active load option with this name and an empty path.
    printf '\7\0\0\0\1\0\0\0\4\0%s\0\0\0\177\377\4\0' $slot > "$device/efivars/Boot000$number-$EFI_GLOBAL"
    number=$((number + 1))
  done
  printf '\7\0\0\0\0\0\1\0' > "$device/efivars/BootOrder-$EFI_GLOBAL"
  truncate -s 4K "$device/u-boot.env"
  echo "$device/u-boot.env 0 0x1000" > "$device/fw_env.config"
  printf '%s\n' 'BOOT_ORDER=A B' BOOT_A_LEFT=3 BOOT_B_LEFT=3 > "$device/default.env"
  start_firmware "$1" "${@:4}"
  mark_good "$1"
}

load_slot() {  # load_slot N: prints the slot that starts
  local slot left state
  if [ "$(cat "$WORK/h$1/loader")" = efi ]; then
    state=$(tool "$1" efibootmgr)
    rm -f "$WORK/h$1/efivars/BootNext-$EFI_GLOBAL"
    sed -n 's/^Boot\(Next\|Order\): 000\(.\).*/\2/p' <<< "$state" | sed -n '1y/01/AB/; 1p'
    return
  fi
  for slot in $(tool "$1" fw_printenv -n BOOT_ORDER); do
    left=$(tool "$1" fw_printenv -n "BOOT_${slot}_LEFT")
    [ "$left" = 0 ] || break
  done
  tool "$1" fw_setenv "BOOT_${slot}_LEFT" $((left - 1)) >&2
  echo "$slot"
}

start_firmware() {  # start_firmware N [OPTION...]
  local device=$WORK/h$1
  host "$1" sh -ec "mkdir /run/lock; install -D '$device/system.conf' /run/rauc/system.conf"
  load_slot "$1" > "$device/booted"
  tool "$1" dbus-daemon --config-file "$TOP/tests/updates/dbus.conf" --fork
  PATH=$device/bin:$PATH tool "$1" rauc service --conf /run/rauc/system.conf --override-boot-slot "$(booted_slot "$1")" >> "$device/rauc.log" 2>&1 &
  disown $!
  eventually 10 tool "$1" rauc status
  start_device "$@"
}
power_on() { rm -f "$WORK/h$1/wants-reboot"; boot "$1"; start_firmware "$@"; }
