# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: tar mkfs.ext4
# On a small disk, kept data are deleted before an import or the load of an image fails, and before the node has DiskPressure.
. "$TOP/tests/cluster/claims.sh"
own_hosts 6
use_server 1
mkdir -p "$WORK/$CASE"/in
cd "$WORK/$CASE" || exit
truncate -s 200M disk.img
mkfs.ext4 -q -m 0 disk.img
host 6 mount -o loop "$PWD/disk.img" "$WORK/h6/data"
start_agent 6 --join "$(address 1)" --token "$(new_token agent)"
eventually_equal 30 True kc get node h6 -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}'
head -c 80M /dev/urandom > in/bulk
tar -cf in.tar -C in .
kept_count() { volume kept | tail -n +2 | wc -l; }
keep_80_mib() {
  create_claim "$1"
  volume import "$1" in.tar --to h6
  kc delete pvc "$1"
  eventually 30 eval "volume kept | grep ' $1 .* 80.* MiB'"
}
keep_80_mib first
keep_80_mib second
equal "kept data after an import" "$(kept_count)" 1

image=$(host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data")
equal "kept data after a small load ($image)" "$(kept_count)" 1
host 6 "$CORACLE" image load - --data-dir "$WORK/h6/data" < in.tar 2> load.log || true
contains "the load got as far as reading the archive" "$(cat load.log)" manifest
equal "kept data after a large load" "$(kept_count)" 0

keep_80_mib third
host 6 fallocate -l 85M "$WORK/h6/data/filler"
eventually_equal 60 0 kept_count
equal "the condition" "$(kc get node h6 -o 'jsonpath={.status.conditions[?(@.type=="DiskPressure")].status}')" False
kc delete node h6
