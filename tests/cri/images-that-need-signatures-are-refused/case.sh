# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
trap 'k -n kube-system delete configmap coracle-image-policy --ignore-not-found' EXIT
k -n kube-system create configmap coracle-image-policy --from-literal=ours.repositories='coracle.local/*' \
  --from-literal=ours.pub="$(openssl ecparam -genkey -name prime256v1 | openssl pkey -pubout)"
for name in demo absent; do
  kn run $name --image coracle.local/$name:1 --restart Never -- true
  eventually 30 has_warning $name 'a node with a CRI runtime cannot verify'
done
kn delete pod absent
k -n kube-system delete configmap coracle-image-policy
eventually_equal 30 Succeeded pod_field demo .status.phase
