#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# demo.sh [OPTION...]: deploys a web server of two Pods on the one-node cluster of this machine, and fetches its page through the
# Service. It needs root, kubectl, curl and a static busybox, and no network. The options go to `coracle image load`; CORACLE,
# KUBECTL and KUBECONFIG replace the defaults. `make install` puts it in share/coracle, with the two files that it uses.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
coracle=${CORACLE:-$(realpath -m "$here/../../bin/coracle")} kubectl=${KUBECTL:-kubectl}
export KUBECONFIG=${KUBECONFIG:-/var/lib/coracle/admin.kubeconfig}

fail() { echo "demo: $*" >&2; exit 1; }
[ "$(id -u)" = 0 ] || fail "loading an image needs root"
for program in "$coracle" "$kubectl" curl busybox; do
  command -v "$program" > /dev/null || fail "cannot find $program: install it"
done
if ldd "$(command -v busybox)" 2> /dev/null | grep -q '=>'; then fail "busybox is linked dynamically: install busybox-static"; fi
[ -s "$KUBECONFIG" ] || fail "cannot read $KUBECONFIG: start the server (systemctl start coracle), or set KUBECONFIG"

for _ in $(seq 1 100); do  # `kubectl wait --all` fails at once while no Node is registered
  [ -z "$("$kubectl" get nodes -o name)" ] || break
  sleep 0.1
done
"$kubectl" wait --for=condition=Ready node --all --timeout=60s
echo "node is Ready"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
"$here/demo_image.sh" "$work/demo.tar"
"$coracle" image load "$work/demo.tar" "$@"
"$kubectl" apply -f "$here/demo.yaml"
"$kubectl" rollout status deployment/demo --timeout=120s

vip=$("$kubectl" get service demo -o 'jsonpath={.spec.clusterIP}')
for _ in $(seq 1 50); do
  if page=$(curl -sf --noproxy '*' --max-time 2 "http://$vip/"); then
    printf '\nhttp://%s/ says: %s\n\n' "$vip" "$page"
    exit 0
  fi
  sleep 0.1
done
fail "the Service at http://$vip/ did not answer"
