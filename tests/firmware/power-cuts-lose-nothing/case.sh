# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
. "$TOP/tests/power-cuts/lib.sh"
flash 1
cut_power_repeatedly "${POWER_CUTS:-50}"
