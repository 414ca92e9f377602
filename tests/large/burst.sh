# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced after setup.sh, by a case and by `make bench`: three servers with a quarter of a core each get a Deployment of 1,337
# replicas, which is deleted again, while each server is read all the time.

longest_turn_ms() {  # of all servers
  for n in $SERVERS; do ks "$n" get --raw /metrics; done |
    awk '$1 == "coracle_event_loop_longest_turn_seconds" {seen++; if ($2 > most) most = $2} END {if (!seen) exit 1; printf "%.1f", most * 1000}'
}

read_until_told() {  # read_until_told N: one line for each answer
  until [ -e "$WORK/burst.end" ]; do
    curl -ks -o /dev/null -w '%{http_code}\n' --max-time 30 --cert "$WORK/h$1/data/pki/admin.crt" --key "$WORK/h$1/data/pki/admin.key" \
      "https://$(address "$1"):6443/api/v1/namespaces/burst" || true
    sleep 0.5
  done > "$WORK/burst.$1.answers"
}
pod_count() { "$KUBECTL" get --raw '/api/v1/namespaces/burst/pods?limit=1' | python3 -c 'import json, sys; l = json.load(sys.stdin)
print(len(l["items"]) + l["metadata"].get("remainingItemCount", 0))'; }
has_pods() { [ "$(pod_count)" -ge "$1" ]; }
is_all_gone() { [ "$(pod_count)" = 0 ] && [ -z "$(ks 1 -n burst get deployments,replicasets -o name)" ]; }

# Sets BURST_FAILED_READS and BURST_ELECTIONS.
run_burst() {
  local n term wanted readers=()
  ks 1 create namespace burst > /dev/null
  for n in $SERVERS; do
    host "$n" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data" --run-dir /run/coracle > /dev/null
    throttle "$n" 25
  done
  term=$(newest_term)
  rm -f "$WORK/burst.end"
  for n in $SERVERS; do
    read_until_told "$n" &
    readers+=($!)
  done
  for wanted in 1 1337; do  # It is deleted at once, and then when all its Pods exist.
    ks 1 -n burst create deployment many --image=coracle.local/demo:1 --replicas=1337 -- sleep 9999 > /dev/null
    eventually 120 has_pods $wanted
    ks 1 -n burst delete deployment many --wait=false > /dev/null
    eventually 300 is_all_gone
  done
  touch "$WORK/burst.end"
  wait "${readers[@]}"
  for n in $SERVERS; do unthrottle "$n"; done
  # shellcheck disable=SC2034
  BURST_FAILED_READS=$(cat "$WORK"/burst.*.answers | grep -cv '^200$' || true) BURST_ELECTIONS=$(($(newest_term) - term))
}
