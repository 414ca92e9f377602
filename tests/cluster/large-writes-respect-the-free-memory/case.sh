# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A write may be within the fixed limit of 40 MiB, and still need more than the server has left.
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
start() { with_memory_cap $(($1 << 20)) start_server 6 --disable-agent; eventually 20 is_ready 6; }  # start MIB
apply() {  # apply VARIABLES
  "$KUBECTL" apply --server-side --validate=false -f - << END
{"apiVersion": "v1", "kind": "PodTemplate", "metadata": {"name": "a"},
 "template": {"spec": {"containers": [{"name": "c", "image": "i", "env": [$(seq -s, -f '{"name":"%.0f"}' "$1")]}]}}}
END
}
start 64
apply 50000
apply 50001

# With 48 MiB the write fits an idle server, but not beside objects that stay in memory.
stop_daemon 6
start 48
apply 50002
for name in a b c d e f; do
  "$KUBECTL" create -f - << END
{"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "large-$name"},
 "rules": [{"apiGroups": [""], "verbs": ["get"], "resources": [$(seq -s, -f '"%.0f"' 100000)]}]}
END
done
refuses "too little free memory" apply 50003
"$KUBECTL" delete clusterrole large-{a,b,c,d,e,f}

stop_daemon 6
start 32
refuses "too little memory for this request" apply 50004
ks 6 create configmap ordinary
ks 6 delete podtemplate a
daemon_alive 6
