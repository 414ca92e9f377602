# SPDX-License-Identifier: GPL-2.0-or-later
pod web-a; pod web-b; IMAGE=unready pod web-c; pod web-d 'nodeSelector: {is: nowhere}'

workload ReplicaSet web 'replicas: 3'

kn annotate pod web-b controller.kubernetes.io/pod-deletion-cost=-5; kn scale rs/web --replicas 1

kn label pod web-a app=other --overwrite

does exit-1 -l app=web

object v1 ReplicationController other "spec: {replicas: 2, $(template other)}"

kn create quota few --hard pods=3

kn scale rc/other rs/web --replicas 3; workload Deployment late

kn annotate pod web-a lingers=; kn delete deployment/late rs/web rc/other --cascade=foreground --wait=false

kn annotate pod web-a lingers-
