# SPDX-License-Identifier: GPL-2.0-or-later
# A logger fills its claim: it is evicted, its successor waits, and all it wrote is there when the claim has grown.
kn apply -f - << 'YAML'
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: bounded}
provisioner: coracle.io/local-path
parameters: {quota: "true"}
allowVolumeExpansion: true
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: logger}
spec:
  selector: {matchLabels: {app: logger}}
  template:
    metadata: {labels: {app: logger}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: c
        image: coracle.local/demo:1
        command: [sh, -c, 'head -c 1500000 /dev/zero >> /d/log; stat -c %s /d/log; sleep 600']
        volumeMounts: [{name: d, mountPath: /d}]
  volumeClaimTemplates:
  - metadata: {name: d}
    spec: {storageClassName: bounded, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
YAML
told() { kn get events --field-selector "reason=$1" | grep 'Claim "d-logger-0" (15[0-9]* bytes) exceeds its capacity "1Mi"'; }
eventually 60 told Evicted
eventually 30 told FailedMount
equal 'the successor' "$(kn get pod logger-0 -o 'jsonpath={.status.phase}')" Pending

kn patch pvc d-logger-0 -p '{"spec":{"resources":{"requests":{"storage":"8Mi"}}}}'
eventually_equal 10 8Mi kn get pvc d-logger-0 -o 'jsonpath={.status.capacity.storage}'
eventually_equal 30 3000000 kn logs logger-0
kn delete statefulset/logger pvc/d-logger-0 storageclass/bounded --timeout=120s
