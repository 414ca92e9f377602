# SPDX-License-Identifier: GPL-2.0-or-later
workload StatefulSet db 'replicas: 3'; pod bare-a; IMAGE=unready pod bare-b; job once

kn create pdb db --selector app=db --max-unavailable 30%; kn create pdb bare --selector app=bare --min-available 1
kn create pdb none --selector app=none --min-available 50%; kn create pdb once --selector app=once --max-unavailable 1

kn annotate pod db-0 lingers=; evict db-0; refuses 'disruption budget' evict db-1

kn annotate pod db-0 lingers-; evict bare-b; refuses 'disruption budget' evict bare-a

change pdb/bare '{"spec":{"minAvailable":"10%"}}'

kn create quota all --hard pods=9,services.nodeports=2,count/statefulsets.apps=2,requests.storage=2Gi,requests.example.com/modem=3,secrets=3
kn create quota asking --hard cpu=2,limits.memory=1G --scopes NotBestEffort; kn create quota ending --hard pods=1 --scopes Terminating

ASKS='cpu: 1500m, memory: 100M, example.com/modem: 1' pod big 'activeDeadlineSeconds: 900'; kn create service nodeport door --tcp 1,2

ASKS='cpu: 1, memory: 1Gi' workload ReplicaSet more; workload Deployment none 'replicas: 0'

kn autoscale deployment/none --max 3
object autoscaling/v2 HorizontalPodAutoscaler lost 'spec: {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: lost}}'; sleep 15
