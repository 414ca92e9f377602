# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-x86_64
. "$TOP/tests/boot/service.sh"
build_image qemu-x86_64
board flash 1 qemu-x86_64
power_on 1
start_node_with_pod
check_oom_scores
check_restarts '/etc/init.d/S60coracle restart'
contains "the log" "$(on 1 'cat /run/coracle/coracle.log')" "no response for 30s"
await on 1 '/etc/init.d/S60coracle status'
check_shutdown
