# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

cut_power_repeatedly() {  # cut_power_repeatedly CUTS: of device 1, which is flashed and has never started
  echo 'mirrors: {"172.30.0.1:5000": {endpoint: ["http://172.30.0.1:5000"]}}' | put_boot_file 1 registries.yaml
  echo 'private-registry: /boot/registries.yaml' | put_boot_file 1 coracle.yaml
  PYTHONPATH=$TOP/tools/boot:$TOP/tests/cluster python3 -u "$TOP/tests/boot/power_cuts.py" device-1 "$1" "${SEED:-$RANDOM}"
  e2fsck -f -n "$(data_partition 1)"
}
