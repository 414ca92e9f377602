# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# $RELEASED stores a role whose name this build refuses. The role survives an upgrade and a restore of the release's backup,
# reaches a new server, and can be changed and deleted there.
own_hosts 6 7
export KUBECONFIG=$WORK/h6/kubeconfig
name=$(head -c 100000 /dev/zero | tr '\0' a)
long_roles() { ks "$1" get clusterroles -l name=long -o name | wc -l; }
released start_server 6
eventually 20 is_ready 6
"$KUBECTL" create --raw /apis/rbac.authorization.k8s.io/v1/clusterroles -f - > /dev/null \
  <<< "{\"metadata\":{\"name\":\"$name\",\"labels\":{\"name\":\"long\"}}}"
released on 6 backup "$WORK/h6/state.backup"
stop_daemon 6
start_server 6
eventually_equal 20 1 long_roles 6

stop_daemon 6
mv "$WORK/h6/data/store" "$WORK/h6/old-store"
host 6 "$CORACLE" restore "$WORK/h6/state.backup" --data-dir "$WORK/h6/data" --node-name h6
start_server 6
eventually 20 is_ready 6
start_server 7 --join "$(address 6)" --token "$(token_on 6 create --role server)"
eventually_equal 30 1 long_roles 7
ks 7 annotate clusterroles -l name=long changed=yes > /dev/null
ks 7 delete clusterroles -l name=long > /dev/null
equal "the roles with a long name" "$(long_roles 6)" 0
