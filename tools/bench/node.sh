#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The part of bench.sh that compares a node with the kubelet and containerd, and a whole idle cluster with upstream's. The sides
# run one after the other, each with its own control plane, on test hosts (tests/cluster/hosts.sh). bench/node.py takes the figures.
# Usage: bench/node.sh BUILD [coracle|upstream]; inside bench.sh with RESULTS and SCALE set, alone it prints its lines.
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
BUILD_DIR=$(cd "$TOP" && cd "$1" && pwd)
. "$TOP/tests/kubectl/world.sh"
. "$TOP/tests/kubectl/lib.sh"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
. "$TOP/tools/bench/upstream.sh"
PEERS=$("$TOP/tools/peers.sh")
if [ -z "${CORACLE_INSIDE:-}" ]; then
  "$TOP/tools/image_tools.sh" peers cni >&2
  enter_world "$0" "$@"
fi
export TOP BUILD_DIR PATH=$TOP/build/image-tools/bin:$PATH PYTHONDONTWRITEBYTECODE=1
enter_world bench-node
if [ -z "${RESULTS:-}" ]; then RESULTS=/dev/stdout SCALE=${BENCH_SCALE:-100}; fi
export SCALE
PKI=$WORK/h1/data/pki
stop_server() { for n in 1 2 3 4; do crash "$n" 2> /dev/null; done; }  # at the end, called by the world

bench_coracle() {
  host 2 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h2/data" > /dev/null
  start_agent 2 --max-pods 110 --join "$(address 1)" --token "$(new_token agent 2> /dev/null)"
  eventually 20 k wait --for=condition=Ready node/h2
  "$TOP/tools/bench/node.py" "" "$PKI" 1 2 | cat >> "$RESULTS"
}

# The kubelet and containerd write below /var and /opt, and set kernel parameters that no namespace confines.
confine_host() {  # confine_host N
  local path hierarchy
  for path in /var/lib /var/log /opt; do
    mkdir -p "$WORK/h$1$path"
    host "$1" mount --bind "$WORK/h$1$path" "$path"
  done
  for path in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_maxkeys,keys/root_maxbytes}; do
    cat "/proc/sys/$path" > "$WORK/h$1/${path##*/}"
    host "$1" mount --bind "$WORK/h$1/${path##*/}" "/proc/sys/$path"
  done
  host "$1" mount --make-rshared /  # only with its own containers: boot has made it private
  if [ -e /sys/fs/cgroup/cgroup.controllers ]; then mkdir "/sys/fs/cgroup/$CGROUP_PARENT-kubelet"; return; fi
  for hierarchy in $(findmnt -rn -t cgroup -o TARGET); do
    mkdir -p "$hierarchy/$CGROUP_PARENT-kubelet"
    for path in cpuset.cpus cpuset.mems; do
      [ ! -e "$hierarchy/$path" ] || cat "$hierarchy/$path" > "$hierarchy/$CGROUP_PARENT-kubelet/$path"
    done
  done
}

start_containerd() {  # start_containerd N
  mkdir -p "$WORK/cni" "$WORK/pause"
  echo '{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isGateway": true,
    "ipam": {"type": "host-local", "subnet": "10.42.4.0/24"}}]}' > "$WORK/cni/pods.conflist"
  cat > "$WORK/containerd.toml" << END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "coracle.local/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "$TOP/build/image-tools/host/usr/lib/cni", conf_dir = "$WORK/cni"}
END
  tar -C "$WORK/pause" -xf "$WORK/demo.tar"
  sed -i 's/\["sh"\]/["sleep","1000000"]/; s#/demo:1#/pause:1#' "$WORK"/pause/*.json
  tar -C "$WORK/pause" -cf "$WORK/pause.tar" manifest.json config.json layer.tar
  ON_HOST=$1 PEERS=$TOP/build/image-tools/bin start_upstream containerd --config "$WORK/containerd.toml"
  for image in demo pause; do eventually 20 host "$1" ctr -n k8s.io images import "$WORK/$image.tar"; done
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
  confine_host 4
  start_containerd 4
  cat > "$WORK/kubelet.yaml" << END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupRoot: /$CGROUP_PARENT-kubelet
oomScoreAdj: 0
failSwapOn: false
failCgroupV1: false
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 1Mi}
makeIPTablesUtilChains: false
kubeAPIQPS: 5000
kubeAPIBurst: 5000
clusterDNS: [10.43.0.10]
resolvConf: ""
END
  ON_HOST=4 start_upstream kubelet --config "$WORK/kubelet.yaml" --kubeconfig "$KUBECONFIG" --node-ip "$(address 4)"
  eventually 60 k wait --for=condition=Ready node/h4
  ON_HOST=4 start_upstream kube-proxy --kubeconfig "$KUBECONFIG" --proxy-mode nftables --conntrack-max-per-core 0 --oom-score-adj 0
  disown -a
  "$TOP/tools/bench/node.py" upstream. "$PKI" 3 4 | cat >> "$RESULTS"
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
