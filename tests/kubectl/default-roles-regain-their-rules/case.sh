# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A server that starts adds what default roles and bindings lack, as after an upgrade. It takes nothing away.
opt_out=rbac.authorization.kubernetes.io/autoupdate
may() { k auth can-i "$@" 2> /dev/null || true; }
version() { k get clusterrole "$1" -o 'jsonpath={.metadata.resourceVersion}'; }

k patch clusterrole system:kube-dns -p '{"rules": [{"apiGroups": ["example.com"], "resources": ["own"], "verbs": ["get"]}]}'
k patch clusterrolebinding system:monitoring -p '{"subjects": [{"kind": "User", "name": "own"}]}'
k -n kube-system patch role system::leader-locking-kube-scheduler -p '{"rules": []}'
k label clusterrole system:aggregate-to-admin rbac.authorization.k8s.io/aggregate-to-admin-
k patch clusterrole system:heapster -p '{"metadata": {"annotations": {"'$opt_out'": "false"}}, "rules": []}'
k patch clusterrole system:kube-aggregator -p '{"rules": [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch"]}]}'
equal "before the start" "$(may list services --as system:serviceaccount:kube-system:kube-dns)" no
untouched=$(version system:heapster && version system:kube-aggregator && version system:node)

stop_server
start_server
equal "a missing rule" "$(may list services --as system:serviceaccount:kube-system:kube-dns)" yes
contains "the administrator's rule" "$(k get clusterrole system:kube-dns -o json)" example.com
equal "a Role" "$(may update leases -n kube-system --as system:serviceaccount:kube-system:kube-scheduler)" yes
equal subjects "$(k get clusterrolebinding system:monitoring -o 'jsonpath={.subjects[*].name}')" "own system:monitoring"
contains "a label" "$(k get clusterrole -l rbac.authorization.k8s.io/aggregate-to-admin=true -o name)" system:aggregate-to-admin
equal "opted out, covered, and complete" "$(version system:heapster && version system:kube-aggregator && version system:node)" "$untouched"
