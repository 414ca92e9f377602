#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make run`: a one-node cluster on this machine with a demo on it, or without root a server alone.
# Running it twice is harmless.
set -euo pipefail
build=$1
top=$(cd "$(dirname "$0")/.." && pwd)
run=$top/build/run
coracle=$top/$build/coracle
mkdir -p "$run"
options=()
[ "$(id -u)" = 0 ] || options=(--disable-agent)
if [ "$(id -u)" != 0 ] && [ -n "$(find "$run" ! -user "$(id -u)" -print -quit 2> /dev/null)" ]; then
  echo "run: build/run has files of another user; run make as that user, or remove the directory" >&2
  exit 1
fi

export KUBECONFIG=$run/admin.kubeconfig
kubectl=$("$top/tools/kubectl.sh" | tail -n 1)
pid_file=$run/coracle.pid

running() { [ -s "$pid_file" ] && [ "$(cat "/proc/$(cat "$pid_file")/comm" 2>/dev/null)" = coracle ]; }

if running; then
  echo "coracle server is already running (pid $(cat "$pid_file"))"
else
  setsid "$coracle" server --data-dir "$run/data" --run-dir "$run" --pid-file "$pid_file" \
    --bind-address 127.0.0.1 --port 6443 --write-kubeconfig "$KUBECONFIG" \
    --shim "$top/$build/coracle-shim" "${options[@]}" < /dev/null >> "$run/coracle.log" 2>&1 &
  started=$!
  echo "started coracle server: API on https://127.0.0.1:6443, log in build/run/coracle.log"
fi

for _ in $(seq 1 600); do
  [ -s "$KUBECONFIG" ] && "$kubectl" get --raw /readyz > /dev/null 2>&1 && break
  running || kill -0 "${started:-}" 2> /dev/null || { tail -n 3 "$run/coracle.log" >&2; exit 1; }
  sleep 0.05
done
if [ "$(id -u)" != 0 ]; then
  "$kubectl" get namespaces
  cat << EOT

The API server runs, without a node. Root would add the node: Pods, Services and the demo (make stop; sudo make run).

  export KUBECONFIG=$KUBECONFIG PATH=$top/build/bin:\$PATH
  kubectl create configmap hello --from-literal=greeting=hi

  make stop                      # stops the daemon
EOT
  exit 0
fi
CORACLE=$coracle KUBECTL=$kubectl "$top/tools/demo.sh" --data-dir "$run/data" --run-dir "$run"
vip=$("$kubectl" get service demo -o 'jsonpath={.spec.clusterIP}')
"$coracle" status --data-dir "$run/data" --kubeconfig "$KUBECONFIG"
cat <<EOT

A Deployment of two Pods serves a page from a ConfigMap behind a Service VIP.

  export KUBECONFIG=$KUBECONFIG PATH=$top/build/bin:\$PATH
  kubectl get pods -o wide
  kubectl logs deployment/demo
  curl http://$vip/

  make stop                      # stops the daemon and the Pods, leaves nothing behind
EOT
