# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Hosts of tests/cluster as devices with two slots. Their `reboot` only creates a file, and the case restarts the host.
# The real program is out of reach three times over: the stand-in is first in PATH, it is mounted over the real one, and a host has
# its own PID namespace and /run.
. "$TOP/tests/updates/plans.sh"
BUNDLES=$WORK/$CASE.bundles
serve_bundles "$(lan_address 254)" "$(in_url "$(lan_address 254)")"

make_bundle() { { echo "$1"; head -c "${2:-1M}" /dev/urandom; } > "$BUNDLES/$1.raucb"; }  # make_bundle VERSION [SIZE]
version_of() { for n; do cat "$WORK/h$n/slot-$(cat "$WORK/h$n/booted")"; done | xargs; }
is_activated() { ! cmp -s "$WORK/h$1"/{booted,primary}; }
is_not_activated() { ! is_activated "$1"; }
await_plan() { (eventually 20 plan_says "$1") || fail "the plan says: $(cat "$BUNDLES/status")"; }

new_device() {  # new_device N server|agent [OPTION...]
  local device=$WORK/h$1
  install -D "$TOP/tests/updates/rauc.sh" "$device/bin/rauc"
  printf '#!/bin/sh\ntouch "%s"\n' "$device/wants-reboot" | install /dev/stdin "$device/bin/reboot"
  echo 0 | tee "$device"/{booted,primary,good} > /dev/null
  echo 1 > "$device/slot-0"
  echo "$2" > "$device/role"
  echo '{}' > "$device/registries.yaml"
  start_device "$1" "${@:3}"
}

start_device() {  # start_device N [OPTION...]
  local device=$WORK/h$1 real
  for real in $(PATH=$PATH:/usr/sbin:/sbin type -aP reboot rauc || true); do host "$1" mount --bind "$device/bin/${real##*/}" "$real"; done
  cat /proc/sys/kernel/random/uuid > "$device/boot_id"
  host "$1" mount --bind "$device/boot_id" /proc/sys/kernel/random/boot_id
  PATH=$device/bin:$PATH "start_$(cat "$device/role")" "$@" --private-registry "$device/registries.yaml"
}

# The primary slot starts once, unless its version is "broken".
power_on() {  # power_on N [OPTION...]
  local device=$WORK/h$1
  rm -f "$device/wants-reboot"
  cp "$device"/{primary,booted}
  [ "$(version_of "$1")" != broken ] || cp "$device"/{good,booted}
  cp "$device"/{good,primary}
  boot "$1"
  start_device "$@"
}
mark_good() { tee "$WORK/h$1"/{primary,good} < "$WORK/h$1/booted" > /dev/null; }

rebooting() { for n in $OWN; do [ ! -e "$WORK/h$n/wants-reboot" ] || echo "$n"; done | xargs; }
expect_reboot() {  # expect_reboot N: it asks for one, and no other host does
  (eventually_equal 20 "$1" rebooting) || fail "the plan says: $(plan_says '')"
  crash "$1"
  power_on "$1"
}
expect_update() { expect_reboot "$1"; mark_good "$1"; }
