# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by a case after setup.sh: starts the agent (h7) and the server (h6) of $FIXTURE, which is unpacked in $old. No workload
# rolls, and the credentials of that release work. The array AGENT_OPTIONS may be set.
own_hosts 6 7
old=$WORK/$CASE.fixture
mkdir "$old"
tar --xattrs --xattrs-include='*' --numeric-owner -C "$old" -xpzf "$FIXTURE"
for n in 6 7; do cp -a "$old/h$n/data" "$WORK/h$n/"; done
use_fixed_data_path 6 7
export KUBECONFIG=$old/kubeconfig

# Before there is a server, the agent runs its Pods from its cache, its images and its claims.
start_agent 7 "${AGENT_OPTIONS[@]}"
eventually 20 serves_page 7
eventually 20 serves_claim 7

whole() {
  eventually 20 is_ready 6
  objects_are_as_in 6 "$old/objects.json"
  eventually 20 nodes_ready 6 2
  eventually 20 serves_page 6
  eventually_equal 20 from-the-image fetch 6 30080/text
  eventually 30 pods_run 6
  ks 6 create deployment "$1" --image=coracle.local/none:1
  eventually 20 sh -c "'$KUBECTL' get pods -l app=$1 -o name | grep ."  # so the controllers have run
  objects_are_as_in 6 "$old/objects.json"
}
start_server 6
whole upgraded
contains networks "$(ks 6 create service clusterip new --tcp=80 -o 'jsonpath={.spec.clusterIP}')" 10.77.
refuses "already allocated" ks 6 create service nodeport taken --tcp=80 --node-port=30080
"$KUBECTL" --kubeconfig /dev/null --server "https://$(address 6):6443" --certificate-authority "$old/h6/data/pki/ca.crt" \
  --token "$(cat "$old/reader.token")" -n shop get configmap page
contains "tokens" "$(token_on 6 list)" "$(grep -o '[a-z0-9]\{6\}\.' "$old/join.token" | tail -n 1 | tr -d .)"
