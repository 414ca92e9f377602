# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-x86_64
. "$TOP/tests/boot/single_board.sh"
run_single_board qemu-x86_64 amd64
