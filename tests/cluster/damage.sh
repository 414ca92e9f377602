# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the cases that damage one file at a time. A trial is a file, as hN/data/..., and what happens to it.
# SAMPLE: how many of the trials to run, or `all`. SEED chooses them and the bytes. ONLY: a pattern for the trials.

# trials DEFAULT_SAMPLE: of the files on standard input, one of each kind
trials() {
  local file
  sort | awk '{ kind = $0; gsub(/[0-9a-f]+-[0-9a-f]+-[0-9a-f]+-[0-9a-f]+-[0-9a-f]+/, "", kind) } !seen[kind]++' |
    while read -r file; do
      echo "$file missing"
      [ ! -s "$WORK/$file" ] || printf '%s\n' "$file "{emptied,truncated,flipped}
    done | grep -E "${ONLY:-.}" |
    python3 -c 'import random, sys
lines = list(sys.stdin)
sys.stdout.writelines(lines if sys.argv[2] == "all" else random.Random(sys.argv[1]).sample(lines, int(sys.argv[2])))' \
      "${SEED:-1}" "${SAMPLE:-$1}"
}

damage() {  # damage FILE HOW: within the part that is used, for the log is padded with zeros
  python3 - "$WORK/$1" "$2" "${SEED:-1}" << 'END'
import os, random, sys
path, how, seed = sys.argv[1:]
data = bytearray(open(path, "rb").read())
used = len(data.rstrip(b"\0")) or len(data)
chance = random.Random(seed + os.path.basename(path))
if how == "missing":
    os.remove(path)
elif how == "flipped" and data:
    data[chance.randrange(used)] ^= 1 << chance.randrange(8)
    open(path, "r+b").write(data)
else:
    os.truncate(path, 0 if how == "emptied" else used // 2)
END
}

launch() {  # launch N VERB OPTIONS...: unlike run_daemon, it accepts that the daemon ends at once
  local n=$1; shift
  # shellcheck disable=SC2046
  host "$n" "$CORACLE" "$@" $(common_options "$n") < /dev/null >> "$WORK/h$n/log" 2>&1 &
  disown $!
}
has_exited() { grep -qs '^coracle \(server\|agent\): ' "$WORK/h$1/log"; }

# run_trials FILE: calls `trial FILE HOW` for each line. It prints the outcome, or ends with `fail`.
run_trials() {
  local file how outcome
  while read -r file how; do
    outcome=$(trial "$file" "$how" < /dev/null 2>&1) || outcome="WRONG: $(tail -n 1 <<< "$outcome" | cut -c1-200) | $(
      grep -v '^I ' "$WORK/${file%%/*}/log" | tail -n 1 | cut -c1-300)"
    echo "$file $how: $(tail -n 1 <<< "$outcome")"
  done < "$1" | tee "$WORK/$CASE.outcomes"
  [ -s "$1" ] || fail "there are no trials"
  equal trials "$(wc -l < "$WORK/$CASE.outcomes")" "$(wc -l < "$1")"
  equal "trials that went wrong" "$(grep WRONG "$WORK/$CASE.outcomes" || true)" ""
}
