# SPDX-License-Identifier: GPL-2.0-or-later
for name in a b; do kn create configmap $name; done
owner() { echo "{apiVersion: v1, kind: ConfigMap, name: $1, uid: $(kn get configmap "$1" -o 'jsonpath={.metadata.uid}'), blockOwnerDeletion: true}"; }
object v1 ConfigMap "both, ownerReferences: [$(owner a), $(owner b)]"
object v1 ConfigMap "held, finalizers: [example.com/hold], ownerReferences: [$(owner both)]"
object v1 ConfigMap 'stray, ownerReferences: [{apiVersion: v1, kind: Pod, name: none, uid: none}]'
object v1 ConfigMap 'odd, ownerReferences: [{apiVersion: example.com/v1, kind: Unknown, name: none, uid: none}]'
object rbac.authorization.k8s.io/v1 ClusterRole "above, ownerReferences: [$(owner a)]"

kn delete configmap a

kn delete configmap b --cascade=foreground --wait=false

k create clusterrole whole --aggregation-rule part=of
object rbac.authorization.k8s.io/v1 ClusterRole 'part, labels: {part: of}' 'rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]'
object v1 Secret 'token, annotations: {kubernetes.io/service-account.name: default}' 'type: kubernetes.io/service-account-token'

k delete clusterrole part; kn delete serviceaccount/default configmap/kube-root-ca.crt --wait=false

change configmap/held '{"metadata":{"ownerReferences":null}}'

object v1 ReplicationController old "spec: {$(template old)}"; job older

k delete --raw "/api/v1/namespaces/$NS/replicationcontrollers/old"; k delete --raw "/apis/batch/v1/namespaces/$NS/jobs/older"

pod slow; kn annotate pod slow lingers=

k delete namespace "$NS" --wait=false; sleep 6
kn annotate pod slow lingers-; sleep 20
