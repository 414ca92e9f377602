# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced inside the test's namespaces: Debian's containerd, with all its files below $WORK and /run.
CONTAINERD_SOCKET=/run/containerd/containerd.sock

ctr() { command ctr --address $CONTAINERD_SOCKET --namespace k8s.io "$@"; }

# The handler "marked" is runc behind a script that records each call.
configure_containerd() {
  mkdir -p "$WORK/cni/bin" /var/lib/cni
  mount -t tmpfs tmpfs /var/lib/cni  # libcni's cache
  cp "$TOP/build/image-tools/host/usr/lib/cni/loopback" "$WORK/cni/bin/"
  printf '#!/bin/sh\necho "$*" >> %q\nexec runc "$@"\n' "$WORK/marked.log" > "$WORK/marked-runc"
  chmod +x "$WORK/marked-runc"
  cat > "$WORK/containerd.toml" << TOML
version = 2
timeouts = {"io.containerd.timeout.task.state" = "60s"}  # With the default of 2 s, containers fail to start on a busy machine.
root = "$WORK/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "coracle.local/pause:1"
  restrict_oom_score_adj = true  # a test machine may lack CAP_SYS_RESOURCE
  disable_apparmor = true
  cni = {bin_dir = "$WORK/cni/bin", conf_dir = "$WORK/cni/net.d"}
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes]
    runc = {runtime_type = "io.containerd.runc.v2"}
    marked = {runtime_type = "io.containerd.runc.v2", options = {BinaryName = "$WORK/marked-runc"}}
TOML
}

start_containerd() {
  rm -f $CONTAINERD_SOCKET
  containerd --config "$WORK/containerd.toml" < /dev/null >> "$WORK/containerd.log" 2>&1 &
  echo $! > "$WORK/containerd.pid"
  disown $!
  eventually 20 test -S $CONTAINERD_SOCKET
}

kill_containerd() {
  kill -9 "$(cat "$WORK/containerd.pid")"
  eventually 10 test ! -e "/proc/$(cat "$WORK/containerd.pid")/exe"
}

# derive_image NAME CONFIG FILE: writes the demo image under another name, with this JSON in place of its Cmd.
derive_image() {
  local stage
  stage=$(mktemp -d -p "$WORK")
  tar -C "$stage" -xf "$WORK/demo.tar"
  sed -i "s|\"Cmd\":\[\"sh\"\]|$2|" "$stage/config.json"
  sed -i "s|coracle.local/demo:1|$1|" "$stage/manifest.json"
  tar -C "$stage" -cf "$3" manifest.json config.json layer.tar
  rm -r "$stage"
}

import_test_images() {
  "$TOP/tools/demo_image.sh" "$WORK/demo.tar"
  # Through busybox, so that a case that looks for its own sleep does not find this one.
  derive_image coracle.local/pause:1 '"Cmd":["busybox","sleep","2147483647"]' "$WORK/pause.tar"
  ctr images import "$WORK/demo.tar"
  ctr images import "$WORK/pause.tar"
}

pod_field() { kn get pod "$1" -o "jsonpath={$2}"; }                                              # pod_field POD PATH
node_ready() { k get node node-1 -o "jsonpath={.status.conditions[?(@.type==\"Ready\")].$1}"; }  # node_ready FIELD
has_warning() { kn get events --field-selector "involvedObject.name=$1" -o 'jsonpath={.items[*].message}' | grep -qF "$2"; }
containers_in_namespace() { ctr containers list -q "labels.\"io.kubernetes.pod.namespace\"==$NS"; }
