# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# What fixtures hold since 0.2.0, beside workloads.yaml: a claim with files of every kind and its archive, a static Pod, a
# manifest, a device in use, a NetworkPolicy, revocations, a second Secrets key and a scheduled backup.

DEVICE_OPTION=(--device null=/dev/null)
claim_directory() { echo "$WORK/h7/data/storage/$(ks 6 get pvc files -o 'jsonpath={.spec.volumeName}')"; }
describe_tree() { python3 "$TOP/tests/cluster/claim_tree.py" describe "$1"; }

extra_pod() {  # extra_pod NAME PORT RESOURCES
  cat << END
apiVersion: v1
kind: Pod
metadata: {name: $1, namespace: default}
spec:
  terminationGracePeriodSeconds: 1
  volumes: [{name: busybox, hostPath: {path: /bin/busybox}}]
  containers:
  - name: httpd
    image: coracle.local/page:1
    command: [/busybox, httpd, -f, -p, "80", -h, /www]
    ports: [{containerPort: 80, hostPort: $2}]
    resources: $3
    volumeMounts: [{name: busybox, mountPath: /busybox}]
END
}
serves_image() { [ "$(fetch "$1" "$2/text")" = from-the-image ]; }  # serves_image N PORT

add_claim_with_files() {  # add_claim_with_files OUT
  local files=$WORK/claim-files
  mkdir -p "$files"/{empty,shared}
  echo readings > "$files/shared/plain"
  seq 20000 > "$files/numbers"
  printf end | dd of="$files/sparse" bs=1M seek=3 status=none
  ln "$files/numbers" "$files/second-name"
  ln -s shared/plain "$files/link"
  mkfifo "$files/fifo"
  chown -R 70:71 "$files"
  chmod 2750 "$files/shared"
  python3 -c 'import os, sys; os.setxattr(sys.argv[1], "user.origin", b"fixture")' "$files/numbers"
  tar --format=posix --xattrs --sparse -cf "$WORK/claim-files.tar" -C "$files" .
  ks 6 create -f - <<< '{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: files},
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Mi}}}}'
  released on 6 volume import files "$WORK/claim-files.tar" --to h7
  released on 6 volume export files "$1/claim.tar"
  describe_tree "$(claim_directory)" > "$1/claim.tree"
}

add_extras() {  # add_extras OUT: with the binary $RELEASED, to the running server h6 and agent h7
  add_claim_with_files "$1"
  mkdir -p "$WORK/h6/data/manifests" "$WORK/h7/data/static"
  echo '--- {apiVersion: v1, kind: ConfigMap, metadata: {name: from-a-manifest}}' > "$WORK/h6/data/manifests/extra.yaml"
  extra_pod static 8082 '{}' > "$WORK/h7/data/static/static.yaml"
  stop_daemon 7
  released start_agent 7 --node-label role=agent --pod-manifest-path /run/data/static "${DEVICE_OPTION[@]}"
  extra_pod with-device 8083 '{limits: {coracle.io/null: 1}}' | ks 6 create -f -
  ks 6 create -f - <<< '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: unused},
    spec: {podSelector: {matchLabels: {app: none}}, ingress: [{from: [{podSelector: {}}]}]}}'
  released on 6 kubeconfig --user former --group system:masters > "$1/revoked.kubeconfig"
  released on 6 credential revoke former
  released on 6 node revoke stolen --force
  released on 6 secrets rotate
  stop_daemon 6
  released start_server 6 --certificate-life 36500d --backup-interval 1s --backup-retention 1
  eventually 20 compgen -G "$WORK/h6/data/backups/*.backup"
  eventually 30 ks 6 get configmap from-a-manifest
  eventually 30 serves_image 7 8082
  eventually 30 serves_image 7 8083
}

extras_are_whole() {  # extras_are_whole FIXTURE_DIRECTORY
  eventually 30 serves_image 7 8082
  eventually 30 serves_image 7 8083
  ks 6 get configmap/from-a-manifest networkpolicy/unused
  refuses "logged in" "$KUBECTL" --kubeconfig "$1/revoked.kubeconfig" get namespaces
  describe_tree "$(claim_directory)" | diff "$1/claim.tree" -
}
