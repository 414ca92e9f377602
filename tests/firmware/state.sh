# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the cases that check what a board keeps: its Node, its SSH host key and a persistent volume.

identity() {
  k get nodes -o 'jsonpath={.items[*].metadata.name} {.items[*].metadata.uid} '
  host_key
}

create_state() {
  k apply -f - << 'END'
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: database}
spec:
  selector: {matchLabels: {app: database}}
  template:
    metadata: {labels: {app: database}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - {name: main, image: "coracle.local/demo:1", command: [sleep, 9999d], volumeMounts: [{name: data, mountPath: /data}]}
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
END
  await k exec deployment/database -- sh -c 'echo kept > /data/file && sync'
  IDENTITY=$(identity)
}

check_state() {
  wait_until_healthy 1
  equal "the identity" "$(identity)" "$IDENTITY"
  await prints kept k exec deployment/database -- cat /data/file
}
