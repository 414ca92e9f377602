# SPDX-License-Identifier: GPL-2.0-or-later
# kubectl: any
kn create deployment web --image=coracle.local/demo:1 -- sleep 1000
kn rollout status deployment/web --timeout=120s
kn delete deployment web --cascade=orphan
sleep 1
equal "orphaned replica sets" "$(kn get rs -o name | wc -l)" 1
equal "no owner" "$(kn get rs -o 'jsonpath={.items[0].metadata.ownerReferences}')" ""
kn delete rs --all
eventually 5 sh -c "'$KUBECTL' -n $NS get pods -o 'jsonpath={.items[*].metadata.deletionTimestamp}' | grep -q T"
kn delete pods --all --grace-period=1 --timeout=120s  # sleep ignores SIGTERM as process 1

# An owner must live in the dependent's namespace: the dependent goes, and an event says why.
k -n default create configmap "$NS-owner"
uid=$(k -n default get configmap "$NS-owner" -o 'jsonpath={.metadata.uid}')
kn create -f - <<EOF
{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "stray", "ownerReferences": [
  {"apiVersion": "v1", "kind": "ConfigMap", "name": "$NS-owner", "uid": "$uid"}]}}
EOF
kn wait --for=delete configmap/stray --timeout=120s
eventually 5 sh -c "'$KUBECTL' -n $NS get events --field-selector involvedObject.name=stray | grep -q OwnerRefInvalidNamespace"
k -n default delete configmap "$NS-owner"
