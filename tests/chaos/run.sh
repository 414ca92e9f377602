#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A whole cluster works under seeded faults, and must then converge, lose nothing and leak nothing. See README.md.
# Usage: [JOBS=N] run.sh BUILD [SEED...] [-- OPTIONS OF main.py]
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
. "$TOP/tests/cluster/hosts.sh"
shift
seeds=()
while [ $# -gt 0 ] && [ "$1" != -- ]; do
  [[ $1 =~ ^[0-9]+$ ]] || fail "invalid seed \"$1\": expected a number"
  seeds+=("$1")
  shift
done
[ $# = 0 ] || shift
[ ${#seeds[@]} != 0 ] || seeds=(1)

if [ -n "${CHAOS_ONE_SEED:-}" ]; then
  begin_suite "chaos/${seeds[0]}" 1
  stop_server() { :; }  # the devices end with the namespaces
  prepare_for_hosts
  mkdir "$WORK/cards"
  mount -t tmpfs tmpfs "$WORK/cards"
  python3 -B -u "$TOP/tests/chaos/main.py" --seed "${seeds[0]}" "$@"
  exit
fi

require_root chaos ${#seeds[@]}
[ -e /dev/loop-control ] || skip_suite chaos "needs loop devices" ${#seeds[@]}
"$TOP/tools/clients.sh"
"$TOP/tools/image_tools.sh" wireguard
PATH=$PATH:$TOP/build/image-tools/wireguard  # for a kernel without WireGuard
results=$TOP/build/test-chaos
mkdir -p "$results"
for source in cluster/shifted_clock field/slow_sync; do
  library=$results/${source#*/}.so
  [ "$library" -nt "$TOP/tests/$source.cc" ] || g++ -std=c++23 -O1 -shared -fPIC -o "$library" "$TOP/tests/$source.cc"
done

run_seed() {  # run_seed SEED OPTIONS...
  local log=$results/$1.log begin=$SECONDS
  if CHAOS_ONE_SEED=1 "$0" "$BUILD_DIR" "$1" -- "${@:2}" > "$log" 2>&1 < /dev/null; then
    echo "seed $1 ok ($((SECONDS - begin)) s): $(tail -n 1 "$log" | cut -c17-)"
    touch "$results/$1/passed"
  else
    echo "seed $1 FAILED ($((SECONDS - begin)) s); see ${log#"$TOP/"}"
    { grep -a -m 20 VIOLATION "$log" || tail -n 20 "$log"; } | cut -c1-400 | sed 's/^/    /'
  fi
}
for seed in "${seeds[@]}"; do
  while [ "$(jobs -pr | wc -l)" -ge "${JOBS:-1}" ]; do wait -n || true; done
  rm -f "$results/$seed/passed"
  run_seed "$seed" "$@" &
done
wait
for seed in "${seeds[@]}"; do
  if [ -e "$results/$seed/passed" ]; then count_passed; else count_failed; fi
done
close_report chaos
