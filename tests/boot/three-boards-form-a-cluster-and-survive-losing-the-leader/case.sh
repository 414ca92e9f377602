# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-armv7 qemu-aarch64 qemu-x86_64
# needs: curl
. "$TOP/tests/boot/three_boards.sh"
images=([1]=qemu-armv7 [2]=qemu-aarch64 [3]=qemu-x86_64)
for n in 1 2 3; do
  build_image "${images[n]}"
  board flash $n "${images[n]}"
done
form_cluster
equal "the nodes" "$(k get nodes -o 'jsonpath={range .items[*]}{.metadata.name} {.status.nodeInfo.architecture} {.metadata.labels.site} {end}')" \
  "$(node_name 1) arm site-1 $(node_name 2) arm64 site-2 $(node_name 3) amd64 site-3 "
check_loss_of_leader
