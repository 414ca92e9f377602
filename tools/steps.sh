# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by test.sh, test_platforms.sh and test_slice.sh: runs suites side by side, shows their output one after another, and adds their counts.
. tools/report.sh

# A new message or parent of the commit does not change it.
hash_of_committed_files() { git rev-parse --short=8 'HEAD^{tree}' 2> /dev/null || echo 1; }
number_of_seed() { cksum <<< "$1" | cut -d" " -f1; }  # number_of_seed SEED

begin_steps() {  # begin_steps DIRECTORY: for the logs
  results=$1
  rm -rf "$results"
  mkdir -p "$results"
}
run_suite() {  # run_suite NAME COMMAND...: keeps its output, its duration and its exit status
  local TIMEFORMAT='%0R s, and %0U + %0S s of CPU time'
  { time "${@:2}" > "$results/$1.log" 2>&1 < /dev/null; } 2> "$results/$1.time"
  echo $? > "$results/$1.status"
}
show_suite() {  # show_suite NAME PID: follows the output until the suite, or the process that runs it, has ended
  local name=$1 waiter
  echo "== $name"
  while [ ! -s "$results/$name.status" ] && kill -0 "$2" 2> /dev/null; do sleep 0.2; done &
  waiter=$!
  touch "$results/$name.log"
  tail -n +1 -f -s 0.2 --pid=$waiter "$results/$name.log"
  count_suite "$name" "$(cat "$results/$name.status" 2> /dev/null || echo unknown)" "$results/$name.log" > "$results/verdict"
  tee -a "$results/$name.log" < "$results/verdict"
}
step() {  # step NAME COMMAND...
  run_suite "$@" &
  show_suite "$1" $!
}
end_descendants() {  # end_descendants PID
  local child
  for child in $(pgrep -P "$1"); do
    kill -STOP "$child"  # or it would start its next suite
    end_descendants "$child"
    kill -KILL "$child"
  done 2> /dev/null
}
build_or_exit() {  # build_or_exit COMMAND...
  "$@" && return
  end_descendants $$
  echo "FAILED: the build"
  count_failed
  close_report ''
  exit 1
}

close_steps() {
  echo
  (cd "$results" && grep . -- *.time | sed 's/\.time:/ took /')
  if [ "$report_failed" != 0 ]; then  # Once more for those who see only the end: what failed, with its last lines.
    echo
    awk 'function flush(  i) { for (i = count > 8 ? count - 8 : 0; i < count; i++) print lines[i]; count = 0 }
         /FAILED/ { flush(); print FILENAME ": " $0; failure = 1; next }
         failure && /^    / { lines[count++] = substr($0, 1, 600); next }
         { flush(); failure = 0 }
         END { flush() }' "$results"/*.log
  fi
  echo
  close_report ''
}
