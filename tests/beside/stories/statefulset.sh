# SPDX-License-Identifier: GPL-2.0-or-later
workload StatefulSet db 'replicas: 3, serviceName: db, revisionHistoryLimit: 1, updateStrategy: {rollingUpdate: {partition: 2}}'

kn set image sts/db c=two

kn delete pod db-0 --wait=false

change sts/db '{"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}}'

kn rollout undo sts/db

does exit-1 db-1

does unready db-0

kn scale sts/db --replicas 1

does well db-0

change sts/db '{"spec":{"replicas":2,"ordinals":{"start":4}}}'

change sts/db '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'; kn set image sts/db c=three

kn delete pod db-4 --wait=false

workload StatefulSet quorum 'replicas: 3'

kn annotate pod quorum-2 lingers=; kn scale sts/quorum --replicas 2; kn set image sts/quorum c=two

kn annotate pod quorum-2 lingers-

workload StatefulSet many 'replicas: 4, podManagementPolicy: Parallel, updateStrategy: {rollingUpdate: {maxUnavailable: 2}}'

kn set image sts/many c=unready

workload StatefulSet kept 'replicas: 2, podManagementPolicy: Parallel, persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Ti}}}}]'

kn scale sts/kept --replicas 1

change sts/kept '{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenDeleted":"Retain"}}}'

kn delete sts --all
