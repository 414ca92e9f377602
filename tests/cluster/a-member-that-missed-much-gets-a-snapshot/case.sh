# SPDX-License-Identifier: GPL-2.0-or-later
# memory N VmRSS|VmHWM|RssFile: of the daemon, in KiB
memory() { host "$1" awk -v of="$2:" '$1 == of {print $2}' "/proc/$(daemon_pid "$1")/status"; }
forget_peak() { host "$1" sh -c "echo 5 > /proc/$(daemon_pid "$1")/clear_refs"; }

away=$(other_than "$(leader)" | tail -n 1)
stop_daemon "$away"
snapshots() { grep -c "snapshot installed" "$WORK/h$away/log" || true; }
earlier=$(snapshots)  # It has joined by one.
start_writers
# More than the log keeps: 12 MiB in 96 objects.
head -c 131072 /dev/urandom | base64 -w 0 > "$WORK/bulk"
busy=$(leader)
for i in $(seq 1 96); do
  ks "$busy" -n "$NS" create configmap "bulk-$i" --from-file="$WORK/bulk" > /dev/null
done
forget_peak "$busy"
before=$(memory "$busy" VmRSS) code=$(memory "$busy" RssFile)
start_server "$away"
eventually 30 is_ready "$away"
eventually 5 prints_other_than "$earlier" snapshots
more_acknowledged 30 10
# It goes row by row: neither side may hold much of it (8 MiB).
echo "leader: $before KiB before, $(memory "$busy" VmHWM) at most; newcomer: $(memory "$away" VmHWM) at most"
[ $(($(memory "$busy" VmHWM) - before - ($(memory "$busy" RssFile) - code))) -le 8192 ]
[ $(($(memory "$away" VmHWM) - $(memory "$away" VmRSS))) -le 8192 ]
stop_writers 20000
