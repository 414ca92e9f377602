#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The part of bench/run.sh that backs up claims of three kinds to a directory, and has restic do the same: at first, and unchanged. Then both
# restore them. The CPU time of Coracle is that of its whole daemon, which also reads the claim. Its memory is the daemon's peak RSS.
# Usage: bench/backup.sh BUILD; inside bench/run.sh with RESULTS and SCALE set, alone it prints its lines.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
if [ -z "${CORACLE_INSIDE:-}" ]; then enter_world "$0" "$@"; fi
enter_world bench-backup
if [ -z "${RESULTS:-}" ]; then export RESULTS=/dev/stdout SCALE=${BENCH_SCALE:-100}; fi
. "$TOP/tests/bench/measure.sh"
. "$TOP/tests/cluster/backups.sh"
export RESTIC_PASSWORD=bench RESTIC_CACHE_DIR=$WORK/restic-cache
RESTIC=${RESTIC_DIRECTORY:-$TOP/build/restic/usr/bin}/restic

timed() {  # timed NAME COMMAND...: its seconds, CPU seconds and peak MiB, with those of the process $DAEMON
  "$TOP/tests/bench/resources.py" "$1" "${DAEMON:-0}" "${@:2}" >> "$RESULTS"
}
back_up_and_restore() {  # back_up_and_restore KIND
  local claim=$WORK/$1 row
  own_disk "$WORK/repository" 4096
  mkdir "$claim" "$WORK/copy"
  "$TOP/tests/bench/claim_data.py" "$1" "$claim" "$SCALE"
  sync -f "$claim"
  CORACLE_BACKUP_REPOSITORY=$WORK/repository start_server
  claim_on_node "$1" "$claim" node-1
  claim_on_node copy "$WORK/copy" node-1
  "$RESTIC" -q -r "$WORK/repository/other" init
  for row in first unchanged; do
    timed "restic.backup.$1.$row" "$RESTIC" -q -r "$WORK/repository/other" backup "$claim"
    DAEMON=$(cat "$WORK/server.pid") timed "backup.$1.$row" "$CORACLE" backup now "$1" "${OWN[@]}"
  done
  timed "restic.backup.$1.restore" "$RESTIC" -q -r "$WORK/repository/other" restore latest --target "$WORK/by-restic"
  sync -f "$claim"
  DAEMON=$(cat "$WORK/server.pid") timed "backup.$1.restore" "$CORACLE" backup restore copy "$(backups_of "$1" | tail -n 1)" "${OWN[@]}"
  diff -r "$claim" "$WORK/copy"
  stop_server
  umount "$WORK/repository"
  rm -r "$claim" "$WORK"/{copy,by-restic,data,repository.img}
}

OWN=(--data-dir "$WORK/data" --run-dir "$WORK/run" --kubeconfig "$KUBECONFIG")
for kind in database files random; do
  if is_wanted "backup.$kind"; then back_up_and_restore $kind; fi
done
