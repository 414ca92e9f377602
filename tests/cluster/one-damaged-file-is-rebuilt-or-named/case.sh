# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# After a power cut, one file of the only server (h6) or of its agent (h7) is emptied, truncated, changed in one byte or
# missing. Either everything comes back unchanged, or the daemon names the file and a remedy.
# SAMPLE: how many of the trials to run, or `all`. SEED chooses them and the bytes. ONLY: a pattern for the trials.
. "$TOP/tests/upgrade/setup.sh"
own_hosts 6 7
start_shop 6 7
stop_daemon 6  # what came before is in the database, what follows only in the log
start_server 6
eventually 20 is_ready 6
for name in first second; do ks 6 -n shop create secret generic "$name" --from-literal=a=1 > /dev/null; done
eventually 30 pods_run 6
eventually 20 grep -q '"name":"db-0"' "$WORK/h7/data/memory"
dump_objects 6 "$WORK/objects.before"
# Damage to the very last write of a lone server cannot be told from a write that the power cut interrupted.
for name in last very-last; do ks 6 create configmap "$name" > /dev/null; done
cp "$KUBECONFIG" "$WORK/$CASE.laptop"
export KUBECONFIG=$WORK/$CASE.laptop
for n in 6 7; do
  crash "$n"
  cp -a "$WORK/h$n/data" "$WORK/h$n/intact"
done

# One file of each kind. The contents of volumes, of container file systems and of unpacked layers carry no checksums.
trials() {
  (cd "$WORK" && find h6/intact h7/intact -type f ! -path '*/storage/*' ! -path '*/upper/*' ! -path '*/layers/*' | sort) |
    awk '{ kind = $0; gsub(/[0-9a-f]+-[0-9a-f]+-[0-9a-f]+-[0-9a-f]+-[0-9a-f]+/, "", kind) } !seen[kind]++' |
    while read -r file; do
      echo "${file/intact/data} missing"
      [ ! -s "$WORK/$file" ] || printf '%s\n' "${file/intact/data} "{emptied,truncated,flipped}
    done | grep -E "${ONLY:-.}" |
    python3 -c 'import random, sys
lines = list(sys.stdin)
sys.stdout.writelines(lines if sys.argv[2] == "all" else random.Random(sys.argv[1]).sample(lines, int(sys.argv[2])))' \
      "${SEED:-1}" "${SAMPLE:-5}"
}
damage() {  # damage FILE HOW: within the part that is used, for the log is padded with zeros
  python3 - "$WORK/$1" "$2" "${SEED:-1}" << 'END'
import os, random, sys
path, how, seed = sys.argv[1:]
data = bytearray(open(path, "rb").read())
used = len(data.rstrip(b"\0")) or len(data)
if how == "missing":
    os.remove(path)
elif how == "flipped":
    data[random.Random(seed + os.path.basename(path)).randrange(used)] ^= 4
    open(path, "r+b").write(data)
else:
    os.truncate(path, 0 if how == "emptied" else used // 2)
END
}
whole() {
  serves_page 6 && serves_page 7 && serves_claim 7 && ks 6 -n shop exec db-0 -- /busybox true &&
    objects_are_as_in 6 "$WORK/objects.before" && ks 6 create configmap "written-$RANDOM"
}
named() {  # named FILE: or the store that it belongs to, which is replaced as a whole
  local name=${1#h?/data/}
  case $name in store/*) name=data/store ;; esac
  [ "$name" != agent.json ] || [ -e "$WORK/$1" ] || name="has not joined"  # it is like a new device then
  grep -F "$name" "$WORK/${1%%/*}/log" | grep -v '^I ' | grep -E 'coracle restore|--join|copy|load or pull'
}
trial() {  # trial FILE HOW
  local n until=$((SECONDS + ${PATIENCE:-80}))
  for n in 6 7; do
    rm -rf "$WORK/h$n/data"
    cp -a "$WORK/h$n/intact" "$WORK/h$n/data"
    : > "$WORK/h$n/log"
    boot "$n"
  done
  damage "$1" "$2"
  for n in 6:server 7:agent; do
    # shellcheck disable=SC2046
    host "${n%:*}" "$CORACLE" "${n#*:}" $(common_options "${n%:*}") < /dev/null >> "$WORK/h${n%:*}/log" 2>&1 &
    disown $!
  done
  while [ $SECONDS -lt $until ]; do
    if named "$1" > /dev/null; then echo "$1 $2: named"; return; fi
    if whole > "$WORK/$CASE.last" 2>&1; then echo "$1 $2: rebuilt"; return; fi
    if grep -qs '^coracle \(server\|agent\): ' "$WORK"/h[67]/log && ! named "$1" > /dev/null; then break; fi
    sleep 0.2
  done
  echo "$1 $2: WRONG: $(tail -n 1 "$WORK/$CASE.last" | cut -c1-150) | $(grep -v '^I ' "$WORK/${1%%/*}/log" | tail -n 1 | cut -c1-250)"
}

trials > "$WORK/$CASE.trials"
while read -r file how; do
  trial "$file" "$how" < /dev/null
  for n in 6 7; do crash "$n"; done
done < "$WORK/$CASE.trials" | tee "$WORK/$CASE.outcomes"
equal trials "$(wc -l < "$WORK/$CASE.outcomes")" "$(wc -l < "$WORK/$CASE.trials")"
equal "damage that was neither repaired nor named" "$(grep WRONG "$WORK/$CASE.outcomes")" ""
