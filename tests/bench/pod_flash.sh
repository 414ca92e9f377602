#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The part of bench/run.sh for what Pods cost the flash. Each node has its data directory on an ext4 of its own, whose block device
# counts the bytes. It takes 17 minutes, nearly all of them waiting for back-offs and for the store, which moves a few
# changed rows to its database after 10 minutes.
# Usage: bench/pod_flash.sh BUILD; inside bench/run.sh with RESULTS and SCALE set, alone it prints its lines.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
if [ -z "${CORACLE_INSIDE:-}" ]; then enter_world "$0" "$@"; fi
enter_world "bench-pod-flash/${BUILD_DIR##*/}"
if [ -z "${RESULTS:-}" ]; then RESULTS=/dev/stdout SCALE=${BENCH_SCALE:-100}; fi
. "$TOP/tests/bench/measure.sh"
HOSTS="1 2 3 4 5"  # 1 and 2 are single servers; 4 and 5 are agents of 3
stop_server() {  # at the end, called by the world
  for n in $HOSTS; do crash "$n"; done
  for n in $HOSTS; do umount -l "$WORK/h$n/data" && rm "$WORK/h$n/data.img"; done
}

server_of() { echo $(($1 < 3 ? $1 : 3)); }
kh() { ks "$(server_of "$1")" --kubeconfig "$WORK/h$(server_of "$1")/kubeconfig" "${@:2}"; }  # kh HOST ARGUMENTS...
written() {  # written HOST
  sync -f "$WORK/h$1/data"
  DEVICE=$(stat -c %Hd:%Ld "$WORK/h$1/data")
  echo $(($(sectors) * 512))
}
pod_spec() {  # pod_spec HOST POLICY EXIT_CODE
  echo '{"nodeSelector": {"kubernetes.io/hostname": "h'"$1"'"}, "restartPolicy": "'"$2"'", "containers": [{"name": "main",
    "image": "coracle.local/demo:1", "command": ["sh", "-c", "echo one line; exit '"$3"'"]}]}'
}
run_job() {  # run_job HOST NAME PODS
  echo '{"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "'"$2"'"},
    "spec": {"completions": '"$3"', "template": {"spec": '"$(pod_spec "$1" Never 0)"'}}}' | kh "$1" create -f - > /dev/null
  kh "$1" wait --for=condition=Complete "job/$2" --timeout=300s --request-timeout=300s > /dev/null
}

# From the creation of a Job to its deletion, with the time for everything to reach the disk in between and afterwards.
bench_job() {  # bench_job HOST NAME PODS SECONDS_AFTERWARDS
  local before; before=$(written "$1")
  run_job "$1" "job$1" "$3"
  sleep 40
  kh "$1" delete job "job$1" > /dev/null
  sleep "$4"
  note "$2" $((($(written "$1") - before) / $3 / 1000)) KB
}
bench_jobs() {  # bench_jobs HOST ROLE
  run_job "$1" "first$1" 1
  sleep 65
  bench_job "$1" "flash.job.$2" "$(scaled 50)" 65
  bench_job "$1" "flash.job.alone.$2" 1 600
}

# From the sixth restart on there is one in five minutes. Ten minutes are counted.
bench_crash_loop() {  # bench_crash_loop HOST ROLE
  local before
  echo '{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "crash"}, "spec": '"$(pod_spec "$1" Always 1)"'}' |
    kh "$1" create -f - > /dev/null
  kh "$1" wait --for=jsonpath='{.status.containerStatuses[0].restartCount}'=6 pod/crash --timeout=600s --request-timeout=600s > /dev/null
  sleep 70
  before=$(written "$1")
  sleep 600
  note "flash.crash.$2" $((($(written "$1") - before) * 144 / 1000000)) "MB a day"
}

ip link del lan0
make_switch
"$TOP/tools/demo_image.sh" "$WORK/demo.tar"
for n in $HOSTS; do own_disk "$WORK/h$n/data" 1024; done
for n in $HOSTS; do
  boot "$n"
  host "$n" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data" > /dev/null
done
for n in 1 2 3; do start_server $n; done
for n in 1 2 3; do eventually 20 kh $n get serviceaccount default; done
for n in 4 5; do start_agent $n --join "$(address 3)" --token "$(token_on 3 create 2> /dev/null)"; done
for n in $HOSTS; do eventually 20 kh "$n" wait --for=condition=Ready "node/h$n"; done
pids=()
for part in "bench_jobs 1 server" "bench_crash_loop 2 server" "bench_jobs 4 agent" "bench_crash_loop 5 agent"; do
  $part &
  pids+=($!)
done
for pid in "${pids[@]}"; do wait "$pid"; done
