# SPDX-License-Identifier: GPL-2.0-or-later
# Sourced by `make suite NAME=budget` and the parts of `make bench`: how a figure is taken. WORK and BUILD_DIR are set, for `make bench`
# RESULTS and SCALE, too; measure loads TARGET, the kubeconfig of a server whose process is TARGET_PID.

rss() { awk '/^VmRSS/ {print $2}' "/proc/$1/status"; }
ticks() { awk '{print $14 + $15}' "/proc/$1/stat"; }
pss() { awk '/^Pss:/ {print $2}' "/proc/$1/smaps_rollup"; }
switches() { cat /proc/"$1"/task/*/status | awk '/^voluntary_ctxt_switches/ {n += $2} END {print n}'; }
DEVICE=$(stat -c %Hd:%Ld "$WORK")
sectors() { awk -v d="$DEVICE" '$1 ":" $2 == d {print $10}' /proc/diskstats; }
# own_disk FOLDER MEBIBYTES: a file system of its own; from then on `sectors` counts what is written there and by nobody else.
# (/proc/PID/io counts whole folios of the page cache, hundreds of KiB for one small rewrite.)
own_disk() {
  mkdir -p "$1"
  truncate -s "$2M" "$1.img"
  mkfs.ext4 -q -E lazy_itable_init=0,lazy_journal_init=0 "$1.img"
  mount -o loop,noatime "$1.img" "$1"
  DEVICE=$(stat -c %Hd:%Ld "$1")
}
CLIENTS="1 16 64 256"  # at once, for what is measured with several
now_ms() { echo $(($(date +%s%N) / 1000000)); }
scaled() { echo $((($1 * SCALE + 99) / 100)); }
mebibytes() { awk -v k="$1" 'BEGIN {printf "%.2f", k / 1024}'; }  # mebibytes KIBIBYTES
core_percent() {  # core_percent TICKS SECONDS
  awk -v t="$1" -v hz="$(getconf CLK_TCK)" -v s="$2" 'BEGIN {printf "%.3f", 100 * t / hz / s}'
}

# measure NAME WORKLOAD CLIENTS OPERATIONS [FLAGS...]: one line of JSON into $RESULTS, under $PEER NAME if it is another's
# figure, and with $VARIANT behind it. A failure is part of the report.
measure() {
  local name=${PEER:-}$1${VARIANT:-} workload=$2 clients=$3 operations=$4; shift 4
  "$BUILD_DIR/coracle_bench" --kubeconfig "$TARGET" --server-pid "$TARGET_PID" --device "$DEVICE" --name "$name" --workload "$workload" \
    --clients "$clients" --operations "$operations" "$@" >> "$RESULTS" || echo "bench: $name: see $RESULTS" >&2
}
# is_wanted PREFIX...: whether BENCH_ROWS, if it is set, names a row or a group of rows that begins with one of these
is_wanted() {
  local prefix row
  [ -n "${BENCH_ROWS:-}" ] || return 0
  for prefix; do
    for row in $BENCH_ROWS; do
      [[ $row. != "$prefix".* && $prefix. != "$row".* ]] || return 0
    done
  done
  return 1
}
row() { if is_wanted "$1"; then measure "$@"; fi; }  # as measure
note() { printf '{"name":"%s","value":%s,"unit":"%s"}\n' "$1" "$2" "$3" >> "$RESULTS"; }  # note NAME VALUE UNIT

# For test hosts (tests/cluster/hosts.sh).
# process_of N NAME: as this namespace counts
process_of() {
  local pid host_space; host_space=$(readlink "/proc/$(cat "$WORK/h$1/init")/ns/pid")
  for pid in $(pgrep -x "$2"); do
    [ "$(readlink "/proc/$pid/ns/pid")" != "$host_space" ] || echo "$pid"
  done
}
# aim N PORT PROCESS_NAME: what measure loads from now on
aim() {
  TARGET=$WORK/target.kubeconfig TARGET_PID=$(process_of "$1" "$3")
  sed "s#server: .*#server: https://$(address "$1"):$2#" "$KUBECONFIG" > "$TARGET"
}

# Milliseconds from exec until the server says that it has started; where its data is there already, a warm start.
boot_ms() {
  local begin
  : > "$WORK/server.log"
  begin=$(now_ms)
  launch_server
  until grep -q 'daemon: started' "$WORK/server.log"; do
    server_alive || fail "server ended at start"
    sleep 0.005
  done
  echo $(($(now_ms) - begin))
}
