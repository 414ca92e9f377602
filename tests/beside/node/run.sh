#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs the same Pods under upstream's kubelet with containerd, and under Coracle with crun and with containerd, and compares what
# the containers see and what the Pods report. Usage: run.sh BUILD [SIDE...]
# A side (kubelet, crun, containerd) that is not named keeps its results of the last run, in build/beside-node.
set -euo pipefail
. "$(dirname "$0")/../../lib/runner.sh"
use_build "$1"
HERE=$TOP/tests/beside/node
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
. "$TOP/tests/cri/hosts.sh"
. "$TOP/tests/bench/upstream.sh"
. "$TOP/tests/bench/kubelet.sh"
PEERS=$("$TOP/tools/peers.sh" 1.34)
prepare_suite() { "$TOP/tools/image_tools.sh" peers cni >&2; }
begin_suite beside/node 1
[ $# -gt 1 ] || set -- "$1" kubelet crun containerd
RESULTS=$TOP/build/beside-node
PKI=$WORK/h1/data/pki
UNSAFE_SYSCTLS='net.ipv4.ip_forward,kernel.msg*'
# On by default in 1.36.
GATES=ContainerRestartRules=true,EnvFiles=true,HostnameOverride=true
stop_server() { for n in 1 2 3; do crash "$n" 2> /dev/null; done; }  # at the end, called by the world

# An image that sets what the demo image leaves open: a user with groups, a directory, an entry point and a stop signal.
make_image() {  # make_image NAME USER
  local stage=$WORK/$1
  mkdir -p "$stage/root"
  tar -C "$stage" -xf "$WORK/demo.tar"
  tar -C "$stage/root" -xf "$stage/layer.tar"
  echo 'app:x:1000:1001::/home/app:/bin/sh' >> "$stage/root/etc/passwd"
  printf 'app:x:1001:\ndialout:x:20:app\nvideo:x:44:nobody,app\n' >> "$stage/root/etc/group"
  tar -C "$stage/root" -cf "$stage/layer.tar" .
  python3 - "$stage" "$2" << 'END'
import hashlib, json, pathlib, sys
stage = pathlib.Path(sys.argv[1])
config = json.loads((stage / "config.json").read_text())
config["config"] = {"User": sys.argv[2], "WorkingDir": "/www", "Env": ["PATH=/bin", "FROM_IMAGE=1", "BOTH=image"], "StopSignal": "SIGUSR1",
                    "Entrypoint": ["echo", "entry"], "Cmd": ["default"], "Volumes": {"/state": {}}}
config["rootfs"]["diff_ids"] = ["sha256:" + hashlib.sha256((stage / "layer.tar").read_bytes()).hexdigest()]
(stage / "config.json").write_text(json.dumps(config))
END
  sed -i "s#/demo:1#/$1:1#" "$stage/manifest.json"
  tar -C "$stage" -cf "$WORK/$1.tar" manifest.json config.json layer.tar
}

# What the Pods find on their node, at the same paths on each side.
prepare_host() {  # prepare_host N SECCOMP_DIRECTORY
  host "$1" sh -ec "mount --make-rshared /; cp -r '$WORK/look' /run/look
    mkdir -p /run/media '$2'; mount -t tmpfs -o nosuid,noexec media /run/media; ln -s media /run/stick; cd /run/media
    mkdir later from-pod nested real; mount -t tmpfs nested nested; ln -s real link; ln -s /run/look outside; echo linked > real/file
    cp '$HERE/no-mkdir.json' '$2'"
}

import_images() { for image in configured with-group; do host "$1" ctr -n k8s.io images import "$WORK/$image.tar" > /dev/null; done; }

observe() {  # observe SIDE N CGROUP
  rm -f "$RESULTS/$1.json"
  python3 "$HERE/observe.py" "$(address "$2")" "$(cat "$WORK/h$2/init")" "h$2" "$3" "$WORK/h$2/kubeconfig" "$RESULTS/$1.json"
}

coracle_options=(--allowed-unsafe-sysctls "$UNSAFE_SYSCTLS" --resolv-conf "$WORK/resolv.conf" --system-reserved memory=256Mi)
side_crun() {
  prepare_host 1 "$WORK/h1/data/seccomp"
  for image in demo configured with-group; do
    host 1 "$CORACLE" image load "$WORK/$image.tar" --data-dir "$WORK/h1/data" --run-dir /run/coracle > /dev/null
  done
  observe crun 1 "$CGROUP_PARENT-h1"
}

side_containerd() {
  boot 2
  prepare_host 2 "$WORK/h2/data/seccomp"
  start_containerd_on 2
  import_images 2
  start_server 2 "${coracle_options[@]}" --container-runtime-endpoint unix:///run/containerd/containerd.sock
  KUBECONFIG=$WORK/h2/kubeconfig eventually 20 k wait --for=condition=Ready node/h2
  observe containerd 2 "$CGROUP_PARENT-h2"
}

side_kubelet() {
  boot 3
  host 3 ip route add default via 172.30.0.254
  sed "s#server: .*#server: https://$(address 3):6443\n    tls-server-name: kubernetes#" "$KUBECONFIG" > "$WORK/h3/kubeconfig"
  KUBECONFIG=$WORK/h3/kubeconfig
  ON_HOST=3 start_upstream_api "$PKI" "$(address 3)" --feature-gates "$GATES" --allow-privileged --kubelet-preferred-address-types InternalIP
  # The Pods name their node, so these two objects replace the scheduler and the controller manager.
  eventually 20 k create serviceaccount default
  k create configmap kube-root-ca.crt --from-file "$PKI/ca.crt" > /dev/null
  start_kubelet 3 "featureGates: {${GATES//=/: }}
allowedUnsafeSysctls: [$UNSAFE_SYSCTLS]
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDomain: cluster.local
systemReserved: {memory: 256Mi}" "$WORK/resolv.conf"
  disown -a
  prepare_host 3 /var/lib/kubelet/seccomp
  import_images 3
  observe kubelet 3 "$CGROUP_PARENT-kubelet/kubepods"
}

prepare_for_hosts
mkdir -p "$RESULTS" "$WORK/look"
make_image configured app
make_image with-group 1000:7
cp "$HERE/look.sh" "$WORK/look"
g++ -O1 -static -o "$WORK/look/refused-calls" "$HERE/refused_calls.cc"
if [ "$(uname -m)" = x86_64 ]; then  # a 32-bit program that exits with 32
  # shellcheck disable=SC2016
  printf '.globl _start\n_start: mov $1, %%eax\nmov $32, %%ebx\nint $0x80\n' | gcc -m32 -nostdlib -static -x assembler -o "$WORK/look/32-bit" -
fi
printf 'nameserver 192.0.2.53\nsearch plant.example\noptions timeout:3\n' > "$WORK/resolv.conf"
boot 1
export KUBECONFIG=$WORK/h1/kubeconfig
start_server 1 "${coracle_options[@]}"
eventually 20 k wait --for=condition=Ready node/h1

sides=()
for side in "${@:2}"; do
  "side_$side" &
  sides+=($!)
done
for side in "${sides[@]}"; do wait "$side"; done
python3 "$HERE/compare.py" "$RESULTS"
