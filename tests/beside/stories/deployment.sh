# SPDX-License-Identifier: GPL-2.0-or-later
workload Deployment web 'replicas: 2, revisionHistoryLimit: 1'

kn annotate deployment/web kubernetes.io/change-cause=second; kn set image deployment/web c=two

kn set image deployment/web c=unready

kn scale deployment/web --replicas 7

change deployment/web '{"spec":{"progressDeadlineSeconds":2}}'; sleep 3

change deployment/web '{"spec":{"progressDeadlineSeconds":600}}'; kn rollout undo deployment/web

kn rollout pause deployment/web; kn set image deployment/web c=three; kn scale deployment/web --replicas 1

kn rollout resume deployment/web

kn delete deployment/web --cascade=orphan

IMAGE=three workload Deployment web 'replicas: 2, strategy: {type: Recreate}'

kn annotate pods --all lingers=; kn set image deployment/web c=four

kn annotate pods --all lingers-

change deployment/web '{"spec":{"minReadySeconds":500}}'

kn scale deployment/web --replicas 0
