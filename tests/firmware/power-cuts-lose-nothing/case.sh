# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
. "$TOP/tests/boot/power_cuts.sh"
flash 1
cut_power_repeatedly "${POWER_CUTS:-50}"
