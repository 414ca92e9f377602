# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Files that cannot be examined, and damaged rows of a claim and a ServiceAccount, on a server that has no others to ask.
. "$TOP/tests/cluster/static_pods.sh"
. "$TOP/tests/cluster/damage.sh"
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
data=$WORK/h6/data
ln -s kubeconfig.target "$KUBECONFIG"
mkdir "$data/manifests"
import_demo 6
echo "--- {apiVersion: v1, kind: Namespace, metadata: {name: $NS}}" > "$data/manifests/namespace.yaml"
start_server 6
eventually 20 kn get serviceaccount default
equal "the kubeconfig" "$(stat -c '%F %a' "$KUBECONFIG" "$KUBECONFIG.target" | xargs)" "symbolic link 777 regular file 600"
kn create serviceaccount robot
kn create -f - << END
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
- {apiVersion: v1, kind: Secret, metadata: {name: robot, annotations: {kubernetes.io/service-account.name: robot}}, type: kubernetes.io/service-account-token}
- {apiVersion: v1, kind: Pod, metadata: {name: writer}, spec: {restartPolicy: Never, volumes: [{name: data, persistentVolumeClaim: {claimName: data}}],
   containers: [{name: main, image: "coracle.local/demo:1", command: [touch, /data/kept], volumeMounts: [{name: data, mountPath: /data}]}]}}
END
kn wait --for='jsonpath={.status.phase}=Succeeded' pod/writer --timeout=120s
kn delete pod writer
equal "the mode of the claims' directory" "$(stat -c %a "$data/storage")" 700
stop_daemon 6

# A link to itself makes stat fail with another error than "not found".
sums() { (cd "$data" && md5sum pki/{ca.key,secrets.key} store/state*.db); }
before=$(sums)
for file in pki/secrets.key pki/ca.key; do
  mv "$data/$file" "$WORK/h6/aside"
  ln -s "${file##*/}" "$data/$file"
  : > "$WORK/h6/log"
  launch 6 server
  eventually 20 has_exited 6
  [ -L "$data/$file" ] || fail "$file was replaced"
  mv "$WORK/h6/aside" "$data/$file"
done
equal "the keys" "$(sums | head -n 2)" "$(head -n 2 <<< "$before")"

start_server 6
eventually 20 is_ready 6
stop_daemon 6
"$TOP/tests/lib/damage_rows.py" "$data" "/registry/persistentvolumeclaims/$NS/data" "/registry/serviceaccounts/$NS/robot"
rm "$data/manifests/namespace.yaml"
start_server 6
eventually 20 is_ready 6
refuses 'is damaged' kn get pvc data
refuses 'is damaged' kn get serviceaccount robot
eventually 90 has_warning PruneSkipped "kept Namespace \"$NS\""
equal "the volume" "$(k get pv -o 'jsonpath={.items[*].status.phase}')" Bound
ls "$data"/storage/*/kept
kn get secret robot
