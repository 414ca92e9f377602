# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-aarch64
mkdir -p overlay/etc/coracle
echo 'mirrors: {"172.30.0.1:5000": {endpoint: ["http://172.30.0.1:5000"]}}' > overlay/etc/coracle/registries.yaml
OVERLAY=$PWD/overlay build_image qemu-aarch64
board flash 1 qemu-aarch64
PYTHONPATH=$TOP/tools/boot:$TOP/tests/cluster python3 -u "$TOP/tests/power-cuts/power_cuts.py" device-1 "${POWER_CUTS:-200}" "${SEED:-$RANDOM}"
e2fsck -f -n "$(data_partition 1)"
