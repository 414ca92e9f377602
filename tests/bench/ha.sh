#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The part of bench/run.sh with three servers, each on a test host of its own (tests/cluster/hosts.sh), and then three members
# of etcd on the same hosts: all share this machine's cores and its one device. Reads are linearizable with both.
# Usage, inside namespaces of its own: bench/ha.sh BUILD, with PEERS, RESULTS, SCALE and RUN (which one this is) set.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
enter_world bench-ha
. "$TOP/tests/bench/measure.sh"
. "$TOP/tests/bench/upstream.sh"
ip link del lan0
export SERVERS="1 2 3" AGENTS=""
stop_server() { for n in $SERVERS; do crash "$n"; done; }  # at the end, called by the world

bench_idle() {
  local n pid seconds=60
  local -A cpu
  sleep 5
  for n in $SERVERS; do
    pid=$(process_of "$n" coracle)
    cpu[$n]=$(ticks "$pid")
  done
  sleep $seconds
  for n in $SERVERS; do
    pid=$(process_of "$n" coracle)
    note ha.idle "$(core_percent $(($(ticks "$pid") - cpu[$n])) $seconds)" "% of a core"
    note ha.rss "$(mebibytes "$(rss "$pid")")" MiB
  done
}

bench_writes() {
  local clients read=/api/v1/namespaces/bench/configmaps/read
  ks 1 create namespace bench > /dev/null
  aim "$(leader)" 6443 coracle
  row ha.write.c1 create-configmaps 1 "$(scaled 1000)" --bytes 1024
  row ha.write.c16 create-configmaps 16 "$(scaled 2000)" --bytes 1024
  row ha.write.c64 create-configmaps 64 "$(scaled 7000)" --bytes 1024
  row ha.write.c256 create-configmaps 256 "$(scaled 7000)" --bytes 1024
  ks 1 -n bench create configmap read --from-literal=content="$(printf '%01000d' 0)" > /dev/null
  for clients in $CLIENTS; do row ha.read.c$clients get $clients "$(scaled $((10000 + clients * 300)))" --path "$read"; done
  aim "$(one_other_than "$(leader)")" 6443 coracle
  row ha.follower.c1 create-configmaps 1 "$(scaled 1000)" --bytes 1024
  row ha.follower.c64 create-configmaps 64 "$(scaled 4000)" --bytes 1024
}

# kill -9 of the leader, five times, while a client that knows all three servers writes one object after another.
bench_failover() {
  local old before
  export CASE=failover NS=failover
  ks 1 create namespace "$NS" > /dev/null
  start_writers
  for _ in 1 2 3 4 5; do
    settle
    more_acknowledged 20 10
    old=$(leader)
    before=$(grep -c ^ack "$WORK/$CASE.writes")
    kill_daemon "$old"
    more_acknowledged 30 10
    note ha.failover "$(longest_gap_since "$before")" ms
    start_server "$old"
  done
  settle
  stop_writers 30000  # nothing that was acknowledged is lost
}

etcd_leads() { etcd_get "$(address "$1")" /metrics | grep -x "etcd_server_is_leader 1" > /dev/null; }  # etcd_leads N
etcd_leader() {
  local n
  for n in $SERVERS; do etcd_leads "$n" && echo "$n" && return 0; done
  return 1
}
# Clients speak TLS with the servers' certificates, members TLS among each other, as ours do; no API server before them.
bench_etcd() {
  local n clients members=()
  for n in $SERVERS; do members+=("h$n=https://$(address "$n"):2380"); done
  for n in $SERVERS; do
    ON_HOST=$n start_tls_etcd "$WORK/h$n/etcd" "$WORK/h$n/data/pki" "$(address "$n")" --name "h$n" --peer-auto-tls \
      --listen-peer-urls "https://$(address "$n"):2380" --initial-advertise-peer-urls "https://$(address "$n"):2380" \
      --initial-cluster "$(IFS=","; echo "${members[*]}")"
    disown $!
  done
  eventually 20 etcd_leader
  aim "$(etcd_leader)" 2379 etcd
  for clients in $CLIENTS; do
    PEER=etcd. row ha.write.c$clients put-etcd $clients "$(scaled $((1000 + clients * 30)))" --bytes 1024
    PEER=etcd. row ha.read.c$clients get-etcd $clients "$(scaled $((10000 + clients * 300)))" --bytes 1000
  done
}

make_switch
bring_up
settle
if is_wanted ha.{idle,rss} && [ "$RUN" = 1 ]; then bench_idle; fi  # three servers are three samples of one minute
bench_writes
if is_wanted ha.failover; then bench_failover; fi
for n in $SERVERS; do stop_daemon "$n"; done
if is_wanted ha.{write,read}; then bench_etcd; fi
stop_server
rm -rf "$WORK"/h*/data "$WORK"/h*/etcd
