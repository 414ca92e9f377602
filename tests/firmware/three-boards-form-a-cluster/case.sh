# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
. "$TOP/tests/boot/three_boards.sh"
for n in 1 2 3; do flash $n; done
form_cluster
equal "different names" "$(names 1 2 3 | wc -w)" 3
for n in 1 2 3; do load_image $n; done
check_loss_of_leader
