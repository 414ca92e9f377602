# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced after upstream.sh: upstream's kubelet with Debian's containerd on a test host (tests/cluster/hosts.sh).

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
timeouts = {"io.containerd.timeout.task.state" = "60s"}  # With the default of 2 s, containers fail to start on a busy machine.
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

start_kubelet() {  # start_kubelet N [MORE_CONFIGURATION [RESOLV_CONF]]
  confine_host "$1"
  start_containerd "$1"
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
resolvConf: "${3:-}"
${2:-}
END
  ON_HOST=$1 start_upstream kubelet --config "$WORK/kubelet.yaml" --kubeconfig "$KUBECONFIG" --node-ip "$(address "$1")"
  eventually 60 k wait --for=condition=Ready "node/h$1"
}
