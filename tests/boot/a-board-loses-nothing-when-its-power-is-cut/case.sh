# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-aarch64
. "$TOP/tests/boot/power_cuts.sh"
build_image qemu-aarch64
board flash 1 qemu-aarch64
cut_power_repeatedly "${POWER_CUTS:-200}"
