# SPDX-License-Identifier: GPL-2.0-or-later
# places: shown
volume small 1Gi plain; volume large 5Gi plain

claim a 500Mi plain; claim b 9Gi plain; claim c 1Gi '""'; claim d 1Gi other 'volumeName: large'

pod user "nodeSelector: {kubernetes.io/hostname: gw1}, $(uses a)"; pod waiter "$(uses b)"; pod lost "$(uses none)"

kn delete pvc a --wait=false; k delete pv small --wait=false

kn delete pod user

object storage.k8s.io/v1 StorageClass late 'provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer'
object storage.k8s.io/v1 StorageClass vendor 'provisioner: example.com/disk'
volume near 1Gi late 'nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [gw2]}]}]}}'
claim e 1Gi late; claim f 1Gi late; claim g 1Gi vendor

pod first "$(uses e)"

pod second "$(uses f)"; pod third "nodeSelector: {kubernetes.io/hostname: gw1}, $(uses e)"

# Upstream drops an object's Events after the first 25, so a new claim takes the place of this one.
kn delete pvc d

pod own 'nodeSelector: {kubernetes.io/hostname: gw1}, volumes: [{name: v, ephemeral: {volumeClaimTemplate: {metadata: {labels: {a: b}},
  spec: {storageClassName: plain, accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}}}}]'

claim h 1Gi other 'volumeName: large'

kn delete pod own

object storage.k8s.io/v1 CSINode gw3 'spec: {drivers: [{name: disk.example.com, nodeID: x, allocatable: {count: 1}}]}'
for name in one two; do volume $name 1Gi $name; claim $name 1Gi $name; done

pod within "nodeSelector: {kubernetes.io/hostname: gw3}, $(uses one)"; pod same "nodeSelector: {kubernetes.io/hostname: gw3}, $(uses one)"

pod beyond "nodeSelector: {kubernetes.io/hostname: gw3}, $(uses two)"

kn delete pod within same

k delete pv one --wait=false; change pv/one '{"metadata":{"finalizers":null}}'
