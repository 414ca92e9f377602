# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh: the faults that history.py injects. A fault is `begin_NAME N` and,
# where `heal` does not end it, `end_NAME N`.
AGENTS=''

drop_from() {  # drop_from N FROM [PERCENT]: clients are always heard
  host "$1" nft "add table ip fault; add chain ip fault in { type filter hook input priority 0; }
    add rule ip fault in ip saddr $(address "$2") numgen random mod 100 <= $((${3:-100} - 1)) drop"
}
heal() { for n in $SERVERS; do host "$n" nft 'add table ip fault; delete table ip fault'; done; }
load_image() { host "$1" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$1/data" --run-dir /run/coracle > /dev/null; }

begin_kill() { kill_daemon "$1"; }
end_kill() { start_server "$1"; }
begin_blackout() { local each; for each in $SERVERS; do kill_daemon "$each"; done; }
end_blackout() { local each; for each in $SERVERS; do start_server "$each"; done; }
begin_pause() { pause_daemon "$1"; }
end_pause() {
  host "$1" kill -CONT "$(daemon_pid "$1")"
  pkill -CONT -f "^nsenter -t $(cat "$WORK/h$1/init") " || true  # it stops itself with its child
}
begin_stall() { begin_pause "$1"; begin_cut "$1"; }
end_stall() { end_pause "$1"; sleep 0.5; }
begin_deaf() { for other in $(other_than "$1"); do drop_from "$1" "$other"; done; }
begin_mute() { for other in $(other_than "$1"); do drop_from "$other" "$1"; done; }
begin_cut() { begin_deaf "$1"; begin_mute "$1"; }
begin_snapshot() { begin_cut "$1"; }  # history.py then writes more than the log holds
begin_bridge() { drop_from "$1" "$(one_other_than "$1")"; drop_from "$(one_other_than "$1")" "$1"; }
begin_loss() { for each in $SERVERS; do for other in $(other_than "$each"); do drop_from "$each" "$other" 20; done; done; }
begin_slow_disk() {
  host "$1" timeout 3 strace -fqq -o /dev/null -e fdatasync -e inject=fdatasync:delay_exit=50000 -p "$(daemon_pid "$1")"
}
begin_transfer() { on "$1" leader transfer; }
is_no_member() { on "$2" member remove "h$1" || ! on "$2" member list | grep -q "^h$1 "; }
begin_rejoin() { eventually 10 is_no_member "$1" "$(one_other_than "$1")"; }
end_rejoin() {
  crash "$1"
  rm -rf "$WORK/h$1/data"
  boot "$1"
  start_server "$1" --join "$(address "$(one_other_than "$1")")" --token "$TOKEN"
  eventually 10 is_ready "$1"
  eventually 5 load_image "$1"
}
