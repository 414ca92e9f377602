# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-aarch64
. "$TOP/tests/power-cuts/lib.sh"
build_image qemu-aarch64
board flash 1 qemu-aarch64
cut_power_repeatedly "${POWER_CUTS:-200}"
