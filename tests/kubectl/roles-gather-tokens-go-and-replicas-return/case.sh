# SPDX-License-Identifier: GPL-2.0-or-later
trap 'k delete clusterrole "$NS" "$NS-part" --ignore-not-found' EXIT
gathered() { k get clusterrole "$NS" -o 'jsonpath={.rules[*].resources[*]}'; }
k create clusterrole "$NS" --aggregation-rule "part=$NS"
k create clusterrole "$NS-part" --verb get --resource pods
k label clusterrole "$NS-part" "part=$NS"
eventually_equal 5 pods gathered
k label clusterrole "$NS-part" part-
eventually_equal 5 '' gathered

# What a namespace is furnished with comes back; the token of an account that went does not.
eventually 5 kn get serviceaccount/default configmap/kube-root-ca.crt
kn create -f - << 'Y'
apiVersion: v1
kind: Secret
metadata: {name: token, annotations: {kubernetes.io/service-account.name: default}}
type: kubernetes.io/service-account-token
Y
kn delete serviceaccount/default configmap/kube-root-ca.crt --wait=false
eventually 5 kn get serviceaccount/default configmap/kube-root-ca.crt
eventually_equal 5 '' kn get secret token --ignore-not-found
k -n kube-system create secret generic bootstrap-token-ending --type bootstrap.kubernetes.io/token \
  --from-literal "expiration=$(date -u -d '+1 second' +%FT%TZ)"
eventually_equal 5 '' k -n kube-system get secret bootstrap-token-ending --ignore-not-found

kn create -f - << 'Y'
apiVersion: v1
kind: ReplicationController
metadata: {name: old}
spec:
  replicas: 2
  template:
    metadata: {labels: {app: old}}
    spec: {terminationGracePeriodSeconds: 0, containers: [{name: main, image: "coracle.local/demo:1", command: [sleep, "600"]}]}
Y
running() { kn get pods --field-selector status.phase=Running -o name | wc -l; }
eventually_equal 10 2 running
kn label pods --all app-
eventually_equal 10 4 running
# A client that names no policy leaves its pods behind.
k delete --raw "/api/v1/namespaces/$NS/replicationcontrollers/old"
eventually_equal 5 '' kn get rc -o name
eventually_equal 5 '' kn get pods -o 'jsonpath={..ownerReferences}'
equal orphans "$(running)" 4
