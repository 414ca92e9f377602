#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The bootable images on emulated boards, which share a bridge in namespaces of their own. Usage: run.sh BUILD [CASE...]
# A case is tests/boot/<what-happens>/case.sh, or in tests/NAME with SUITE=NAME. It names its images in a line "# boards: BOARD...".
# Debian packages in a line "# packages: ..." are unpacked into build/debian/boot-tests.
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
. "$TOP/tests/boot/lib.sh"
SUITE=${SUITE:-boot}
select_cases "$SUITE" "$TOP/tests/$SUITE" "${@:2}"

obtain_parts() {  # while there is a network
  local name image packages
  "$TOP/tools/boot/deps.sh"
  for image in $(for name in "${CASES[@]}"; do sed -n 's/^# boards: //p' "$TOP/tests/$SUITE/$name/case.sh"; done | xargs -n 1 | sort -u); do
    "$TOP/tools/boot/deps.sh" "$([ "$image" = qemu-x86_64 ] && echo qemu-system-x86 || echo qemu-system-arm)"
    PARTS=${PARTS:-only} run_builder "$image"
  done
  read -ra packages <<< "$(for name in "${CASES[@]}"; do sed -n 's/^# packages: //p' "$TOP/tests/$SUITE/$name/case.sh"; done | xargs)"
  [ ${#packages[@]} = 0 ] || "$TOP/tools/debian_unpack.sh" bookworm amd64 "$TOP/build/debian/boot-tests" "${packages[@]}"
}

prepare_suite() {
  [ -c /dev/net/tun ] || skip_suite "$SUITE" "needs /dev/net/tun" ${#CASES[@]}
  [ "${PARTS:-}" = ready ] || obtain_parts
}
[ "$SUITE" != firmware ] || . "$TOP/tests/firmware/lib.sh"
begin_suite "$SUITE"
start_dhcp_server

stop_server() { for device in "$WORK"/*/device-*; do "$BOARD_TOOL" cut "$device"; done; }  # also called by the world, at the end
run_case() {
  mkdir "$WORK/$CASE"
  cd "$WORK/$CASE"
  # shellcheck source=/dev/null
  . "$TOP/tests/$SUITE/$CASE/case.sh"
  stop_server
  rm -f device-*/disk.img
}
case_summary() { sed -n 's/^summary://p' "$WORK/$CASE.log" | tail -n 1; }
after_failure() {
  local device
  for device in "$WORK/$CASE"/device-*; do
    echo "-- ${device##*/}"
    tail -n 8 "$device/console.log" || true
    "$BOARD_TOOL" run "$device" 'tail -n 20 /run/coracle/coracle.log' --timeout 60 || true
  done
  echo "-- the case"
  tail -n 25 "$WORK/$CASE.log"
  stop_server
}
run_cases
show_figures
