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

stop_daemon 6
start 32
refuses "too little free memory" apply 50002
ks 6 create configmap ordinary
ks 6 delete podtemplate a
daemon_alive 6
