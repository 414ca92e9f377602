# SPDX-License-Identifier: GPL-2.0-or-later
# kubectl: any
# Bits fall over in the database of a server that has no others to ask: what is lost is refused by name, and the Node and
# Events tell whoever looks after the devices. The rest goes on, also a pod that nobody can read, and what the lost one owned;
# it can be made anew.
node=$(k get nodes -o 'jsonpath={.items[0].metadata.name}')
condition() { k get node "$node" -o "jsonpath={.status.conditions[?(@.type==\"StoreDamaged\")].$1}"; }
lost() { k get events -A --field-selector reason=StoreDamaged -o 'jsonpath={.items[*].message}'; }
kn create configmap precious --from-literal=a=1
k create -f - << END
{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "other", "namespace": "$NS", "ownerReferences": [{"apiVersion": "v1",
 "kind": "ConfigMap", "name": "precious", "uid": "$(kn get configmap precious -o 'jsonpath={.metadata.uid}')"}]}, "data": {"a": "1"}}
END
kn run steady --image=coracle.local/demo:1 -- sleep 4711
kn wait --for=condition=Ready pod/steady --timeout=120s
k create -f - << END
{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "of-steady", "namespace": "$NS", "ownerReferences": [{"apiVersion": "v1",
 "kind": "Pod", "name": "steady", "uid": "$(kn get pod steady -o 'jsonpath={.metadata.uid}')"}]}}
END
runs=$(pgrep -f '^sleep 4711')
stop_server
"$TOP/tests/lib/damage_rows.py" "$WORK/data" "/registry/configmaps/$NS/precious" "/registry/pods/$NS/steady"
start_server
refuses 'is damaged: its checksum does not match' kn get configmap precious
eventually_equal 25 True condition status
advice="\`coracle restore\` a backup, or delete and recreate the object, which also deletes what it owns"
contains message "$(condition message)" ": $advice"
tells() { lost | grep -qF "/$1: $advice"; }
eventually 10 tells "configmaps/$NS/precious"
eventually 10 tells "pods/$NS/steady"
equal other "$(kn get configmap other -o 'jsonpath={.data.a}')" 1
equal "the pod that nobody can read" "$(pgrep -f '^sleep 4711')" "$runs"
refuses "/pods/$NS/steady is damaged" k get pods -A
kn delete pod steady
k get pods -A > /dev/null
eventually_equal 10 "" processes '^sleep 4711'
kn create configmap precious --from-literal=a=2
equal precious "$(kn get configmap precious -o 'jsonpath={.data.a}')" 2
# What the two owned is deleted, as the advice warns, at the latest with the next start.
stop_server
start_server
eventually_equal 10 "" kn get configmap of-steady other --ignore-not-found -o name
