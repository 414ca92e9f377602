#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The part of bench/run.sh that compares a node with the kubelet and containerd, and a whole idle cluster with upstream's. The sides
# run one after the other, each with its own control plane, on test hosts (tests/cluster/hosts.sh). bench/node.py takes the figures.
# Usage: bench/node.sh BUILD [coracle|upstream]; inside bench/run.sh with RESULTS and SCALE set, alone it prints its lines.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
. "$TOP/tests/bench/upstream.sh"
. "$TOP/tests/bench/kubelet.sh"
PEERS=$("$TOP/tools/peers.sh")
if [ -z "${CORACLE_INSIDE:-}" ]; then
  "$TOP/tools/image_tools.sh" peers cni >&2
  enter_world "$0" "$@"
fi
export PATH=$TOP/build/image-tools/bin:$PATH PYTHONDONTWRITEBYTECODE=1
enter_world bench-node
if [ -z "${RESULTS:-}" ]; then RESULTS=/dev/stdout SCALE=${BENCH_SCALE:-100}; fi
export SCALE
PKI=$WORK/h1/data/pki
stop_server() { for n in 1 2 3 4; do crash "$n" 2> /dev/null; done; }  # at the end, called by the world

bench_coracle() {
  host 2 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h2/data" > /dev/null
  start_agent 2 --max-pods 110 --join "$(address 1)" --token "$(new_token agent 2> /dev/null)"
  eventually 20 k wait --for=condition=Ready node/h2
  "$TOP/tests/bench/node.py" "" "$PKI" 1 2 | cat >> "$RESULTS"
}

bench_upstream() {
  sed "s#server: .*#server: https://$(address 3):6443\n    tls-server-name: kubernetes#" "$KUBECONFIG" > "$WORK/upstream.kubeconfig"
  KUBECONFIG=$WORK/upstream.kubeconfig
  for n in 3 4; do
    boot $n
    host $n ip route add default via 172.30.0.254
  done
  ON_HOST=3 start_upstream_api "$PKI" "$(address 3)"
  ON_HOST=3 start_upstream_controllers "$PKI"
  start_kubelet 4
  ON_HOST=4 start_upstream kube-proxy --kubeconfig "$KUBECONFIG" --proxy-mode nftables --conntrack-max-per-core 0 --oom-score-adj 0
  disown -a
  "$TOP/tests/bench/node.py" upstream. "$PKI" 3 4 | cat >> "$RESULTS"
}

ip link del lan0
make_switch
"$TOP/tools/demo_image.sh" "$WORK/demo.tar"
for n in 1 2; do boot $n; done
export KUBECONFIG=$WORK/h1/kubeconfig
start_server 1
eventually 20 k get serviceaccount default
[ "${2:-coracle}" != coracle ] || bench_coracle
for n in 1 2; do crash $n; done
[ "${2:-upstream}" != upstream ] || bench_upstream
