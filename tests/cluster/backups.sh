# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# For the cases about backups. They run on hosts of their own, and KUBECONFIG is that of their first server.
backup() { "$CORACLE" backup "$@" --kubeconfig "$KUBECONFIG"; }  # as from a laptop
backup_id() { backup now "$1" | sed -n "s|^backup \([0-9a-f]*\) of claim default/$1:.*|\1|p" | grep .; }  # takes one
backups_of() { backup list ${1:+"$1"} | awk -v content="${1:+default/}${1:-cluster}" '$3 == content {print $1}'; }  # [CLAIM]: IDs, the oldest first
count_backups() { backups_of "$@" | wc -l; }
backup_problem_has() { k get nodes -o 'jsonpath={.items[*].status.conditions[?(@.type=="BackupUploadFailed")].message}' | grep -- "$1"; }
backup_warning_has() { k get nodes -o 'jsonpath={.items[*].status.conditions[?(@.type=="BackupWarning")].message}' | grep -- "$1"; }

first_server() {  # first_server N OPTIONS...
  start_server "$@"
  export KUBECONFIG=$WORK/h$1/kubeconfig
  eventually 20 is_ready "$1"
  eventually_equal 20 True node_condition "$1" Ready
  on "$1" image load "$WORK/demo.tar" > /dev/null
}
add_agent() {  # add_agent N SERVER
  host "$1" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$1/data" > /dev/null
  start_agent "$1" --join "$(address "$2")" --token "$(token_on "$2" create --role agent)"
  eventually_equal 20 True node_condition "$1" Ready
}
new_claim() {  # new_claim NAME N: empty, and bound on that host
  k create -f - > /dev/null <<< "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $1},
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
  mkdir -p "$WORK/$CASE.empty"
  tar -c -C "$WORK/$CASE.empty" --mode 777 . | "$CORACLE" volume import "$1" - --to "h$2" --kubeconfig "$KUBECONFIG" > /dev/null 2>&1
}
local_claim() { claim_on_node "$1" "$3" "h$2"; }  # local_claim NAME N PATH
claim_on_node() {  # claim_on_node NAME PATH NODE
  k create -f - > /dev/null << END
{apiVersion: v1, kind: PersistentVolume, metadata: {name: $1}, spec: {storageClassName: $1, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce],
  local: {path: "$2"}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [$3]}]}]}}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $1}, spec: {storageClassName: $1, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
END
  eventually_equal 20 Bound k get pvc "$1" -o 'jsonpath={.status.phase}'
}
claim_path() { echo "$WORK/h$2/data/storage/$(k get pvc "$1" -o 'jsonpath={.spec.volumeName}')"; }  # claim_path CLAIM N

# restic_in REPOSITORY KEY_FILE ARGUMENTS...: with the first line of that secrets.key as the password
restic_in() {
  AWS_ACCESS_KEY_ID=gateway-id AWS_SECRET_ACCESS_KEY=${S3_SECRET:-} RESTIC_PASSWORD=$(sed -n 1p "$2") restic --no-cache -q -r "$1" "${@:3}"
}

# with_host_programs NAME CLAIMS COMMAND [METADATA [CONTAINER]]: a Deployment that runs COMMAND in this machine's root file system. It sees the
# first claim at /mnt, the second at /media, tests/cluster at /srv, and the unpacked PostgreSQL at /opt.
with_host_programs() {
  local mounts='' volumes='' places=(mnt media) i=0 claim
  for claim in $2; do
    volumes+=", {name: claim$i, persistentVolumeClaim: {claimName: $claim}}"
    mounts+=", {name: claim$i, mountPath: /host/${places[i++]}}"
  done
  k apply -f - > /dev/null << END
apiVersion: apps/v1
kind: Deployment
metadata: {name: $1}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}, ${4:-}}
    spec:
      terminationGracePeriodSeconds: 0
      volumes: [{name: usr, hostPath: {path: /usr}}, {name: etc, hostPath: {path: /etc}}, {name: dev, hostPath: {path: /dev}},
        {name: tests, hostPath: {path: "$TOP/tests/cluster"}}, {name: opt, hostPath: {path: "$TOP/build/postgresql", type: DirectoryOrCreate}}$volumes]
      containers:
      - {name: main, image: "coracle.local/demo:1", ${5:+$5,}
        command: [sh, -c, 'for top in bin lib lib64; do ln -s usr/\$top /host/\$top; done; mkdir -m 1777 /host/tmp; exec chroot /host $3'],
        volumeMounts: [{name: usr, mountPath: /host/usr, readOnly: true}, {name: etc, mountPath: /host/etc, readOnly: true},
          {name: dev, mountPath: /host/dev}, {name: tests, mountPath: /host/srv, readOnly: true}, {name: opt, mountPath: /host/opt, readOnly: true}$mounts]}
END
}

DIRECTORY_S3_OPTIONS=(--etcd-s3 --etcd-s3-bucket b --etcd-s3-endpoint http://127.0.0.1:9000 --etcd-s3-access-key id --etcd-s3-secret-key secret)
start_directory_s3() {  # start_directory_s3 N DIRECTORY [COMMAND...]: directory_s3.py on that host's loopback
  mkdir -p "$2"
  host "$1" python3 "$TOP/tests/cluster/directory_s3.py" 9000 "${@:2}" < /dev/null > "$WORK/h$1/s3.log" 2>&1 &
  disown $!
  eventually 20 host "$1" bash -c ': < /dev/tcp/127.0.0.1/9000'
}
