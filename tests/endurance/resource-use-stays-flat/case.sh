# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Applications come and go for SOAK_MINUTES, through each server in turn, beside one that stays and is restarted. What each node
# holds between the rounds must not grow.
here=$TOP/tests/endurance/$CASE
for n in $SERVERS $AGENTS; do
  host "$n" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data" --run-dir /run/coracle > /dev/null
done

sample() {  # sample N: lines of "host resource amount"
  local pid
  pid=$(outer_pid "$1")
  printf "h$1 %s %s\n" \
    descriptors "$(find "/proc/$pid/fd" -ignore_readdir_race | wc -l)" \
    mounts "$(wc -l < "/proc/$pid/mountinfo")" \
    rules "$(host "$1" nft list ruleset | wc -w)" \
    links "$(host "$1" ip -o link | wc -l)" \
    processes "$(host "$1" ps -e | wc -l)" \
    files "$(host "$1" find "$WORK/h$1/data" /run/coracle /var/log -xdev -ignore_readdir_race | wc -l)" \
    disk "$(find "$WORK/h$1/data" -xdev -ignore_readdir_race -printf '%k\n' | awk '{sum += $1} END {print sum}')"
}

# A node returns freed heap to the kernel at intervals, so one reading per round would include an arbitrary amount of it.
sample_memory() {
  local n files=()
  for n in $SERVERS $AGENTS; do files+=("host=h$n" "/proc/$(outer_pid "$n")/status"); done
  while awk '/^RssAnon/ {print host, "memory", $2}' "${files[@]}"; do sleep 1; done
}

discard_kept_data() { on 1 volume discard "$(on 1 volume kept | awk 'NR > 1 {print $1}')"; }

k -n "$NS" create -f "$here/service.yaml" > /dev/null
sample_memory >> "$WORK/samples" &
sampler=$!
round=0 end=$((SECONDS + ${SOAK_MINUTES:-150} * 60))
while [ $SECONDS -lt $end ]; do
  round=$((round + 1)) next=$((SECONDS + 20))
  through=("$KUBECTL" --server "https://$(url_host $((round % 3 + 1))):6443")
  {
    "${through[@]}" create namespace "round-$round"
    "${through[@]}" -n "round-$round" create -f "$here/service.yaml" -f "$here/job.yaml"
    "${through[@]}" -n "$NS" rollout restart daemonset/web
    "${through[@]}" -n "round-$round" wait --for=condition=Complete job/client --timeout=300s
    "${through[@]}" -n "round-$round" logs job/client
    "${through[@]}" -n "round-$round" exec daemonset/web -- true
    "${through[@]}" -n "$NS" rollout status daemonset/web --timeout=300s
    "${through[@]}" delete namespace "round-$round" --timeout=300s
  } > "$WORK/round.log" 2>&1 || fail "round $round: $(cat "$WORK/round.log")"
  # A node keeps the files of a deleted claim for a day, which is longer than this case.
  eventually 60 discard_kept_data
  sleep 3
  for n in $SERVERS $AGENTS; do sample "$n"; done >> "$WORK/samples"
  # The store holds the Events of an hour, so its size is flat only at a constant rate.
  sleep $((next > SECONDS ? next - SECONDS : 0))
done
kill $sampler || fail "a node has exited"
echo "$round rounds"
python3 "$here/trend.py" "$WORK/samples"
