# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Earlier releases stored these objects for any client. Now only the manifests directory takes them.
pod='terminationGracePeriodSeconds: 1, runtimeClassName: "", securityContext: {seccompProfile: {type: Unconfined, localhostProfile: ""}},
     containers: [{name: main, image: "coracle.local/demo:1", command: [sleep, "600"]}]'
claim='{accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}, volumeAttributesClassName: Not_Valid}'
cat > "$WORK/lax.yaml" <<Y
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: $NS}, spec: {selector: {matchLabels: {app: web}},
 template: {metadata: {labels: {app: web}}, spec: {$pod}}}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: $NS}, spec: {selector: {matchLabels: {app: db}},
 volumeClaimTemplates: [{metadata: {name: data}, spec: $claim}],
 template: {metadata: {labels: {app: db}}, spec: {$pod, volumes: [{name: scratch, ephemeral: {volumeClaimTemplate: {spec: $claim}}}]}}}}
---
{apiVersion: batch/v1, kind: CronJob, metadata: {name: tick, namespace: $NS}, spec: {schedule: "@every 2s", concurrencyPolicy: Forbid,
 jobTemplate: {spec: {template: {metadata: {labels: {app: tick}}, spec: {$pod, restartPolicy: Never}}}}}}
Y
refuses 'spec.template.spec.runtimeClassName: Invalid value: ""' k create -f "$WORK/lax.yaml"
equal created "$(kn get deployments,statefulsets,cronjobs -o name)" ''

mkdir -p "$WORK/data/manifests"
mv "$WORK/lax.yaml" "$WORK/data/manifests/lax.yaml"
eventually 30 kn get cronjob tick
kn rollout status deployment/web --timeout=120s
eventually 30 kn get pod/db-0 pvc/data-db-0 pvc/db-0-scratch
eventually_equal 30 Running kn get pods -l app=tick -o 'jsonpath={.items[0].status.phase}'

# A client can go on changing them, and what the controllers have made of them.
kn label pods --all a=b  # before the rollouts, which delete Pods that kubectl has listed
kn set env deployment/web A=b
kn rollout status deployment/web --timeout=120s
kn rollout undo deployment/web
kn scale statefulset/db --replicas=2
kn label pvc,jobs,cronjobs,replicasets --all a=b
k apply -f "$WORK/data/manifests/lax.yaml"
refuses 'spec.template.spec.priorityClassName: Invalid value' kn patch deployment web -p '{"spec":{"template":{"spec":{"priorityClassName":"Not_Valid"}}}}'
rm "$WORK/data/manifests/lax.yaml"
