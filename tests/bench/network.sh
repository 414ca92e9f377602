#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The part of bench/run.sh for Services and NetworkPolicies. A server without an agent, a Coracle agent and kube-proxy each have a
# test host (tests/cluster/hosts.sh), and all data is in memory. bench/network.py takes the figures.
# Usage: bench/network.sh BUILD [services|policies]; inside bench/run.sh with RESULTS and SCALE set, alone it prints its lines.
# kube-proxy is $KUBE_PROXY, or comes from tools/peers.sh.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"

if [ -z "${CORACLE_INSIDE:-}" ]; then
  if [ -z "${KUBE_PROXY:-}" ] && [ "${2:-}" != policies ]; then
    KUBE_PROXY=$("$TOP/tools/peers.sh")/kube-proxy || { KUBE_PROXY=; echo "bench: Services are measured without kube-proxy" >&2; }
  fi
  export KUBE_PROXY=${KUBE_PROXY:-}
  enter_world "$0" "$@"
fi
enter_world bench-network
if [ -z "${RESULTS:-}" ]; then RESULTS=/dev/stdout SCALE=${BENCH_SCALE:-100}; fi
stop_server() { for n in 1 2 3; do crash "$n"; done; }  # at the end, called by the world

ip link del lan0
make_switch
ip route add local 10.99.0.0/16 dev lo  # the Services' endpoints
for n in 1 2 3; do
  mkdir -p "$WORK/h$n/data"
  mount -t tmpfs tmpfs "$WORK/h$n/data"
  boot $n
  host $n ip route add default via 172.30.0.254
done
export KUBECONFIG=$WORK/h1/kubeconfig
start_server 1 --disable-agent
eventually 20 is_ready 1
"$TOP/tools/demo_image.sh" "$WORK/demo.tar"
host 2 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h2/data" > /dev/null
start_agent 2 --max-pods 110 --join "$(address 1)" --token "$(new_token agent 2> /dev/null)"
eventually 20 k wait --for=condition=Ready node/h2
stop_daemon 2
for part in ${2:-policies services}; do
  # shellcheck disable=SC2046
  PYTHONDONTWRITEBYTECODE=1 "$TOP/tests/bench/network.py" "$part" "$WORK" "$SCALE" "$CORACLE" agent $(common_options 2) --max-pods 110 | cat >> "$RESULTS"
done
