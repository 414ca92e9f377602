# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A claim keeps its data when the data directory moves. When they are gone, a new Pod waits with an Event that names the remedy.
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
old=$WORK/h6/data new=$WORK/h6/disk
create_pod() {
  ks 6 apply -f - << 'END'
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: db}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: db}
spec:
  terminationGracePeriodSeconds: 0
  containers: [{name: main, image: coracle.local/demo:1, command: [sleep, "999"], volumeMounts: [{name: d, mountPath: /d}]}]
  volumes: [{name: d, persistentVolumeClaim: {claimName: db}}]
END
}
event_names() { [[ $(ks 6 get events --field-selector reason=FailedMount -o 'jsonpath={.items[*].message}') == *"$1"* ]]; }

host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$old"
start_server 6
eventually 20 create_pod
eventually 20 ks 6 exec db -- sh -c 'echo precious > /d/rows'
eventually_equal 10 true ks 6 get pv -o 'jsonpath={.items[0].metadata.annotations.coracle\.io/directory-created}'
volume=$(ks 6 get pvc db -o 'jsonpath={.spec.volumeName}')
host 6 "$CORACLE" stop --now --data-dir "$old" --pid-file "$WORK/h6/coracle.pid" --cgroup-parent "$CGROUP_PARENT-h6"
mv "$old" "$new"
start_server 6 --data-dir "$new"
eventually_equal 20 precious ks 6 exec db -- cat /d/rows
[ ! -e "$old" ] || fail "the old data directory was made again"

ks 6 delete pod db
rm -r "$new/storage" "$new/claims"
for release in present first; do
  # Release 0.1.0 does not annotate its volumes. The Pod must be younger than the volume.
  [ $release = present ] || { ks 6 annotate pv "$volume" coracle.io/directory-created-; sleep 1; }
  create_pod
  eventually 20 event_names "mkdir -p -m 777 $new/storage/$volume"
  [ ! -e "$new/storage/$volume" ] || fail "an empty directory was made"
  ks 6 delete pod db
  ks 6 delete events --field-selector reason=FailedMount
  rm -rf "$new/claims"
done
ks 6 delete pvc db
eventually_equal 20 "" ks 6 get pv -o name

# A volume that was provisioned before its first Pod is known to be new.
ks 6 apply -f - <<< '{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "db"},
  "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}}'
ks 6 annotate pvc db volume.kubernetes.io/selected-node=h6
eventually_equal 20 false ks 6 get pv -o 'jsonpath={.items[0].metadata.annotations.coracle\.io/directory-created}'
sleep 1
create_pod
eventually 20 ks 6 exec db -- touch /d/rows
