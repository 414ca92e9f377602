# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: restic tar
# A server and an agent of 64 MiB each back up and restore a claim of 10 GiB, and one of 200,000 files. PERCENT makes both smaller.
. "$TOP/tests/cluster/backups.sh"
own_hosts 6 7
usb=$WORK/h6/usb
percent=${PERCENT:-100}
mkdir "$usb"
truncate -s 12G "$usb.img"
mkfs.ext4 -q "$usb.img"
host 6 mount -o loop "$usb.img" "$usb"
with_memory_cap $((64 << 20)) first_server 6 --backup-repository "$usb"
with_memory_cap $((64 << 20)) add_agent 7 6
describe() { python3 "$TOP/tests/cluster/claim_tree.py" describe-without-holes "$1" | sha256sum; }

for each in "files $percent" "random $((percent * 10))"; do
  claim=${each% *}
  new_claim "$claim" 7
  path=$(claim_path "$claim" 7)
  "$TOP/tests/bench/claim_data.py" "$claim" "$path" "${each#* }"
  expected=$(describe "$path")
  time backup now "$claim"
  time backup now "$claim"
  find "$path" -mindepth 1 -delete
  time backup restore "$claim"
  equal "the restored claim $claim" "$(describe "$path")" "$expected"
  find "$path" -mindepth 1 -delete
done
host 6 sh -c "restic --no-cache -q -r $usb/restic-* -p $WORK/h6/data/pki/secrets.key check"
for n in 6 7; do
  daemon_alive $n
  echo "h$n: $(host $n grep VmHWM "/proc/$(daemon_pid $n)/status")"
done
rm "$usb.img"
