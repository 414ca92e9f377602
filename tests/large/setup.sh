# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh with SUITE=large.
. "$TOP/tests/bench/measure.sh"

outer_pid() {  # outer_pid N: of its daemon, as this namespace counts
  local pid space
  space=$(readlink "/proc/$(cat "$WORK/h$1/init")/ns/pid")
  for pid in $(pgrep -x coracle); do
    [ "$(readlink "/proc/$pid/ns/pid")" != "$space" ] || echo "$pid"
  done
}
newest_term() { grep -ho 'term=[0-9]*' "$WORK"/h*/log | cut -d= -f2 | sort -n | tail -n 1; }

if [ -d /sys/fs/cgroup/cpu ]; then CPU_ROOT=/sys/fs/cgroup/cpu; else CPU_ROOT=/sys/fs/cgroup; fi
throttle() {  # throttle N [PERCENT]: of a core; 5 by default
  local group=$CPU_ROOT/$CGROUP_PARENT-slow$1 quota=$((${2:-5} * 200))
  mkdir "$group"
  if [ -e "$group/cpu.max" ]; then
    echo "$quota 20000" > "$group/cpu.max"
  else
    echo 20000 > "$group/cpu.cfs_period_us"
    echo "$quota" > "$group/cpu.cfs_quota_us"
  fi
  outer_pid "$1" > "$group/cgroup.procs"
}
# It fails if a child of the daemon is left, such as the shim of a Pod that has left the API. The log names it.
unthrottle() {
  local group=$CPU_ROOT/$CGROUP_PARENT-slow$1
  [ -d "$group" ] || return 0
  outer_pid "$1" > "$CPU_ROOT/cgroup.procs"
  xargs -r ps -o pid,stat,etimes,args -p < "$group/cgroup.procs" >&2 || true
  rmdir "$group"
}
