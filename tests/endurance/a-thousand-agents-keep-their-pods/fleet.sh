# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by setup.sh, and by `make bench`: the steps of a cluster of three servers
# with 128 MiB each, real agents ($AGENTS) and simulated ones (tests/bench/herd). Figures go to $RESULTS.
. "$TOP/tests/large/setup.sh"
CORACLE=$BUILD_DIR/coracle  # not the build for tests, since memory is measured
RESULTS=${RESULTS:-$WORK/figures.jsonl}
SIMULATED_NETWORK=172.31.0.0/16
ALL_FAMILIES=()  # IPv4 with the default ranges
REAL=$(wc -w <<< "$AGENTS") SIMULATED=0 WORKLOADS=0 MARKS=0 HERDS=()

figure() { note "fleet.$1" "$2" "$3"; echo "fleet.$1: $2 $3"; }
start_capped() { with_memory_cap $((128 << 20)) start_server "$1"; }
largest() { sort -g | tail -n 1; }
cpu_ns() { cat "/proc/$(outer_pid "$1")"/task/*/schedstat | awk '{sum += $1} END {printf "%.0f", sum}'; }
link_bytes() { host "$1" nft list counter inet fleet sent_and_received | awk '$3 == "bytes" {print $4}'; }
pod_uids() { k -n fleet get pods -o 'jsonpath={range .items[*]}{.metadata.uid}{.metadata.deletionTimestamp}{"\n"}{end}' | sort | md5sum; }
# wait_slowly SECONDS COMMAND...: as `eventually`, for checks that would be a load themselves
wait_slowly() {
  local deadline=$((SECONDS + $1))
  until "${@:2}"; do
    [ $SECONDS -lt $deadline ] || fail "not within $1 s: ${*:2}"
    sleep 3
  done
}

prepare_fleet() {
  local n
  k annotate servicecidr kubernetes coracle.io/pod-cidrs=10.64.0.0/12 > /dev/null
  ip route add local $SIMULATED_NETWORK dev lo
  for n in $SERVERS $AGENTS; do
    host "$n" ip route add $SIMULATED_NETWORK via 172.30.0.254
    host "$n" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data" --run-dir /run/coracle > /dev/null
  done
  for n in $SERVERS; do
    stop_daemon "$n"
    start_capped "$n"
    settle
  done
  for n in $AGENTS; do
    k label node "h$n" simulated=false > /dev/null
    renice -n 8 -p "$(outer_pid "$n")" > /dev/null
    host "$n" nft -f "$TOP/tests/endurance/a-thousand-agents-keep-their-pods/count.nft"
  done
  k create -f "$TOP/tests/endurance/a-thousand-agents-keep-their-pods/base.yaml" > /dev/null
  add_workload real-open false
  add_workload real-closed false
}

# add_workload NAME SIMULATED: a Service with 25 Pods
workload() { sed "s/NAME/$1/; s/SIMULATED/$2/" "$TOP/tests/endurance/a-thousand-agents-keep-their-pods/workload.yaml"; }
add_workload() { workload "$@" | k create -f - > /dev/null; }
are_pods_ready() {
  [ "$(k -n fleet get deployments --no-headers | grep -c ' 25/25 ')" = $((WORKLOADS + 2)) ]
}
have_herds_printed() { [ "$(cat "$WORK"/herd.*.log 2> /dev/null | grep -cx "$1")" = ${#HERDS[@]} ]; }

# grow_to AGENTS: with five Pods each. The simulated ones stand for other machines, so the servers go first.
grow_to() {
  local count token addresses began=$SECONDS
  token=$(new_token agent)
  mapfile -t addresses < <(for n in $SERVERS; do address "$n"; done)
  while count=$(($1 - REAL - SIMULATED)) && [ $count -gt 0 ]; do
    [ $count -le 100 ] || count=100
    HERD_ADDRESSES=$SIMULATED_NETWORK nice -n 8 chrt --batch 0 "$BUILD_DIR/coracle_herd" "$token" $SIMULATED $count "${addresses[@]}" \
      > "$WORK/herd.${#HERDS[@]}.log" 2>&1 &
    HERDS+=($!) SIMULATED=$((SIMULATED + count))
  done
  wait_slowly 900 have_herds_printed complete
  figure "join.$1" $((SECONDS - began)) s
  began=$SECONDS
  for n in $(seq $((WORKLOADS + 1)) $((SIMULATED / 5))); do workload "app-$n" true; done | k create -f - > /dev/null
  WORKLOADS=$((SIMULATED / 5))
  wait_slowly 1200 are_pods_ready
  wait_for_all_agents 1
  figure "deploy.$1" $((SECONDS - began)) s
}

# wait_for_all_agents N: until a change of a Service, a slice and a Pod through server N has reached every simulated agent
wait_for_all_agents() {
  MARKS=$((MARKS + 1))
  eventually 60 ks "$1" -n default label --overwrite pod/marked endpointslice/marked "mark=$MARKS"
  eventually 60 ks "$1" -n default annotate --overwrite service herd "mark=$MARKS"
  eventually 600 have_herds_printed "mark $MARKS"
}

# From a Pod of each real agent: DNS, a Service with Pods on other nodes, and a policy that admits only that Service's own Pods.
check_packets() {
  local n open closed
  # shellcheck disable=SC2016
  for n in $AGENTS; do
    open=$(k -n fleet get pods -l app=real-open --field-selector "spec.nodeName=h$n" -o 'jsonpath={.items[0].metadata.name}')
    closed=$(k -n fleet get pods -l app=real-closed --field-selector "spec.nodeName=h$n" -o 'jsonpath={.items[0].metadata.name}')
    eventually 60 k -n fleet exec "$closed" -- sh -ec 'for to in open open open closed closed closed; do
      timeout 3 wget -qO- real-$to/hostname | grep real-$to; done'
    equal "a connection that a policy forbids" \
      "$(k -n fleet exec "$open" -- sh -c 'timeout 1 wget -qO- real-closed/hostname || echo dropped' 2> /dev/null)" dropped
  done
}

# measure_idle AGENTS: for one period of the Pod watch's bookmarks, after buffers have been freed, and away from the writes of
# each half hour
measure_idle() {
  local n cpu=() bytes=() seconds=240
  sleep 75
  while [ $(((EPOCHSECONDS + seconds + 5) % 1800)) -lt $((seconds + 10)) ]; do sleep 5; done
  for n in $SERVERS; do cpu[n]=$(cpu_ns "$n"); done
  for n in $AGENTS; do bytes[n]=$(link_bytes "$n"); done
  sleep $seconds
  for n in $AGENTS; do bytes[n]=$((($(link_bytes "$n") - bytes[n]) * 60 / seconds)); done
  figure "traffic.$1" "$(printf '%s\n' "${bytes[@]}" | sort -n | sed -n "$((REAL / 2 + 1))p")" B/min
  figure "cpu.$1" "$(for n in $SERVERS; do echo $((($(cpu_ns "$n") - cpu[n]) / seconds / 1000)); done | largest)" us/s
  figure "server.$1" "$(mebibytes "$(for n in $SERVERS; do rss "$(outer_pid "$n")"; done | largest)")" MiB
  figure "agent.$1" "$(mebibytes "$(for n in $AGENTS; do rss "$(outer_pid "$n")"; done | largest)")" MiB
  figure "anonymous.$1" "$(mebibytes "$(for n in $AGENTS; do anonymous_rss "$n"; done | largest)")" MiB
}

# with_administrator NAME COMMAND...: the p99 of an administrator's requests while the command runs. None may fail.
with_administrator() {
  local probe addresses
  mapfile -t addresses < <(for n in $SERVERS; do address "$n"; done)
  PYTHONPATH=$TOP/tests/cluster python3 -B "$TOP/tests/endurance/a-thousand-agents-keep-their-pods/administrator.py" "${addresses[@]}" > "$WORK/administrator.$1" &
  probe=$!
  "${@:2}"
  kill $probe
  wait $probe || fail "a request of the administrator failed"
  figure "p99.$1" "$(cat "$WORK/administrator.$1")" ms
}

is_daemon_set_ready() { [ "$(k -n fleet get daemonset everywhere -o 'jsonpath={.status.numberReady}')" = $((SIMULATED + REAL + 3)) ]; }
roll_out_daemon_set() {
  local began=$SECONDS
  k create -f "$TOP/tests/endurance/a-thousand-agents-keep-their-pods/daemonset.yaml" > /dev/null
  wait_slowly 600 is_daemon_set_ready
  figure rollout $((SECONDS - began)) s
}

write_half_hour() { kill -HUP "${HERDS[@]}"; sleep 15; }
note_peak() { figure "peak.$1" "$(mebibytes "$(for n in "${@:2}"; do awk '/^VmHWM/ {print $2}' "/proc/$(outer_pid "$n")/status"; done | largest)")" MiB; }

kill_leader() {
  local old others term began=$SECONDS
  old=$(leader) term=$(newest_term)
  mapfile -t others < <(other_than "$old")
  kill_daemon "$old"
  wait_for_all_agents "${others[0]}"
  figure failover $((SECONDS - began)) s
  sleep 50  # A new leader gives every node its whole grace period.
  equal "agents that were taken for lost" "$(ks "${others[0]}" get nodes -l simulated --no-headers | grep -c NotReady || true)" 0
  note_peak failover "${others[@]}"
  start_capped "$old"
  eventually 60 is_ready "$old"
  figure elections.failover $(($(newest_term) - term)) elections
  equal "elections after the leader's death" $(($(newest_term) - term)) 1
}

# For long enough that all are NotReady and the servers' connections to them are stale.
disconnect_all_agents() {
  local n term began
  term=$(newest_term)
  for n in $SERVERS; do
    filter "$n" "ip saddr { $SIMULATED_NETWORK, 172.30.0.4-172.30.0.99 } tcp dport 6443 drop" \
      "ip daddr { $SIMULATED_NETWORK, 172.30.0.4-172.30.0.99 } tcp sport 6443 drop"
  done
  wait_slowly 300 nodes_ready 1 3
  for n in $SERVERS; do mend "$n"; done
  began=$SECONDS
  wait_slowly 600 nodes_ready 1 $((SIMULATED + REAL + 3))
  wait_slowly 600 are_pods_ready
  wait_for_all_agents 1
  figure return $((SECONDS - began)) s
  # shellcheck disable=SC2086
  note_peak return $SERVERS
  figure elections.return $(($(newest_term) - term)) elections
  equal "elections while all agents returned" $(($(newest_term) - term)) 0
}

# run_fleet AGENTS...: all steps, with a measurement at rest at each of these sizes
run_fleet() {
  local size pods
  prepare_fleet
  for size; do
    grow_to "$size"
    check_packets
    measure_idle "$size"
  done
  with_administrator rest sleep 30
  with_administrator rollout roll_out_daemon_set
  with_administrator half-hour write_half_hour
  pods=$(pod_uids)
  kill_leader
  check_packets
  disconnect_all_agents
  check_packets
  equal "the Pods" "$(pod_uids)" "$pods"
  lacks "the Nodes' taints" "$(k get nodes -o 'jsonpath={.items[*].spec.taints}')" NoExecute
  kill "${HERDS[@]}"
}
