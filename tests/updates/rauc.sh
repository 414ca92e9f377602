#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# A stand-in for rauc. The files `booted`, `primary` and `good` in $device name a slot, and the first line of a bundle is its version.
device=$(dirname "$0")/..
booted=$(cat "$device/booted")
other=$((1 - booted))
case "$1 $2" in
  "status --output-format=shell")
    echo "RAUC_BOOT_PRIMARY='root.$(cat "$device/primary")'"
    echo "RAUC_SYSTEM_SLOTS='root.$other root.$booted'"
    echo "RAUC_SLOT_STATE_1='inactive'"
    echo "RAUC_SLOT_STATE_2='booted'"
    echo "RAUC_SLOT_BOOT_STATUS_2='$([ "$(cat "$device/good")" = "$booted" ] && echo good || echo bad)'" ;;
  "status mark-bad")
    echo "$booted" > "$device/primary" ;;
  install*)
    version=$(head -n 1 "$2")
    while [ -e "$device/slow" ]; do sleep 0.1; done
    seq 30000 >&2  # Hooks may print a lot.
    if [ "$version" = foreign ]; then
      printf 'LastError: signature verification failed\033[2J\nInstalling failed\n' >&2
      exit 1
    fi
    echo "$version" > "$device/slot-$other"
    echo "$other" > "$device/primary" ;;
  *)
    exit 2 ;;
esac
