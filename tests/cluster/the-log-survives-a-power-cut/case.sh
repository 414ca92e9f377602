# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A daemon that fails again and again leaves its cause on the disk, but does not wear it out.
own_hosts 6
saved=$WORK/h6/data/daemon.log
start_server 6 --disable-agent
eventually 10 grep "daemon: started" "$saved"
crash 6
boot 6
contains "without a daemon" "$(on 6 logs --previous)" "daemon: started"

saves=0
for _ in $(seq 20); do
  before=$(cat "$saved")
  # shellcheck disable=SC2046
  refuses timing host 6 "$CORACLE" server $(common_options 6) --timing never
  [ "$(cat "$saved")" = "$before" ] || saves=$((saves + 1))
done
((saves > 0 && saves < 12)) || fail "20 failed starts saved the log $saves times"
crash 6
boot 6
start_server 6 --disable-agent
eventually 10 on 6 health
contains "the cause" "$(on 6 logs --previous | tail -n 1)" "daemon: failed: timing"
contains "the boot before" "$(on 6 logs --previous)" "daemon: started"
