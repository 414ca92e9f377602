# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-armv7
. "$TOP/tests/boot/single_board.sh"
run_single_board qemu-armv7 arm
