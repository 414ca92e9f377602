# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154
# boards: qemu-x86_64
# FAULTS=100 faults from SEED. Half of them are repaired at a random moment, and the others once writes go on.
. "$TOP/tests/replication/lib.sh"
start_boards
start_writer
seed=${SEED:-$RANDOM}
RANDOM=$seed
: > failovers
for round in $(seq "${FAULTS:-100}"); do
  fault=$((RANDOM % 8)) waits=$((RANDOM % 2))
  echo "$(date +%T) round $round of seed $seed: fault $fault, waits $waits, primary $primary, secondary $secondary"
  talk_to "$third"
  case $fault in
    0 | 1) board cut "$primary" ;;
    2) board cut "$secondary" ;;
    3) board cut "$secondary"; sleep $((RANDOM % 10)); board cut "$primary"; waits=0 ;;
    4) partition "$primary" "$secondary" "$third" ;;
    5) partition "$secondary" "$primary" "$third" ;;
    6) partition "$primary" "$secondary" ;;
    7) drop_route "$primary" "$secondary"; drop_route "$primary" "$third" ;;
  esac
  began=$SECONDS
  if [ $waits = 1 ]; then await_writes; else sleep $((RANDOM % 18)); fi
  [[ $waits != 1 || $fault -gt 1 ]] || echo $((SECONDS - began)) >> failovers
  repair
  await_writes
  check_records
  await is_protected
done
k scale statefulset data --replicas 0
await prints Secondary role_of "$primary"
check_replicas_are_equal
echo "summary: seed $seed, $round faults, $(wc -l < expected) records; seconds from a power cut to the next write: $(sort -n failovers | xargs)"
