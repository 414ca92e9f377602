# SPDX-License-Identifier: GPL-2.0-or-later
workload Deployment web 'replicas: 3, strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}'; workload Deployment still 'paused: true'

kn scale deployment/web --replicas 2

kn scale rs -l app=web --replicas 5

kn delete rs -l app=web --wait=false

kn set image deployment/web c=unready

kn scale deployment/web --replicas 0

kn scale deployment/web --replicas 2

kn label $(kn get rs -l app=web -o name --sort-by '.metadata.annotations.deployment\.kubernetes\.io/revision') app=taken --overwrite

workload StatefulSet db 'replicas: 2, minReadySeconds: 2'; sleep 5

kn label pod db-1 statefulset.kubernetes.io/pod-name- apps.kubernetes.io/pod-index-

kn delete sts/db --cascade=orphan

pod db-x; IMAGE=two workload StatefulSet db 'replicas: 1'

does exit-0 db-0

workload DaemonSet agent 'updateStrategy: {type: OnDelete}'

pod agent-more 'nodeName: gw1'

kn expose deployment/web --port 80

kn delete endpoints/web --wait=false; kn delete endpointslices --all --wait=false

object v1 ServiceAccount other; workload Deployment nobody '' 'serviceAccountName: none'; workload DaemonSet unranked '' 'priorityClassName: none'
workload StatefulSet unranked-too '' 'priorityClassName: none'
