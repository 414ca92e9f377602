# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# fdatasync fails once on a server. It does not acknowledge that write, /livez fails, and it exits with status 1. Started
# again, it has every acknowledged write. With three servers, the others go on meanwhile.
own_hosts 6
# Leaves the exit status in hN/status, as a supervisor would see it.
start_supervised() {
  rm -f "$WORK/h$1/status"
  # shellcheck disable=SC2046
  { status=0
    host "$1" "$CORACLE" server $(common_options "$1") --write-kubeconfig "$WORK/h$1/kubeconfig" || status=$?
    echo $status > "$WORK/h$1/status"; } < /dev/null >> "$WORK/h$1/log" 2>&1 &
  disown $!
}
is_live() { curl -ksf --max-time 10 "https://$(url_host "$1"):6443/livez"; }
# Only syncs of the log fail, so the order of other writes does not matter.
fail_syncs() {
  local segment paths=()
  for segment in "$WORK/h$1"/data/store/log/*; do paths+=(-P "$segment"); done
  : > "$WORK/h$1/strace"
  host "$1" strace -f -o /dev/null -e fdatasync -e inject=fdatasync:error=EIO "${paths[@]}" -p "$(daemon_pid "$1")" 2> "$WORK/h$1/strace" &
  eventually 10 grep -q attached "$WORK/h$1/strace"
}
has_failed() {
  eventually_equal 10 1 cat "$WORK/h$1/status"
  contains "last words" "$(tail -n 1 "$WORK/h$1/log")" "a write or sync failed in $WORK/h$1/data/store"
  ! is_live "$1" || fail "/livez succeeds"
}

alone() { KUBECONFIG=$WORK/h6/kubeconfig "$@"; }
start_supervised 6
eventually 20 alone is_ready 6
is_live 6
alone ks 6 create configmap before
fail_syncs 6
! alone ks 6 create configmap unsynced || fail "a write was acknowledged without its sync"
has_failed 6
start_server 6
eventually 20 alone is_ready 6
alone ks 6 get configmap before
alone ks 6 create configmap after

failing=$(leader)
stop_daemon "$failing"
start_supervised "$failing"
settle
eventually 20 on "$failing" leader transfer "h$failing"
start_writers
fail_syncs "$failing"
has_failed "$failing"
more_acknowledged 20 20
start_server "$failing"
settle
stop_writers 130000
