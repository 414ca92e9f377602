# SPDX-License-Identifier: GPL-2.0-or-later
IMAGE=exit-0 job plain 'completions: 3, parallelism: 2'; IMAGE=exit-1 job bad 'backoffLimit: 0'; job none 'completions: 0'

job held 'suspend: true, parallelism: 2'; job foreign 'managedBy: example.com/other'; job idle 'parallelism: 0'

change job/held '{"spec":{"suspend":false}}'

change job/held '{"spec":{"parallelism":1}}'

change job/held '{"spec":{"suspend":true}}'

job late 'activeDeadlineSeconds: 2'; IMAGE=exit-0 job brief 'ttlSecondsAfterFinished: 1'; sleep 3

job each 'completionMode: Indexed, completions: 4, parallelism: 4, backoffLimitPerIndex: 0, maxFailedIndexes: 1'

does exit-0 -l app=each,batch.kubernetes.io/job-completion-index=0; does exit-1 -l app=each,batch.kubernetes.io/job-completion-index=1

does exit-1 -l app=each,batch.kubernetes.io/job-completion-index=3

job lead 'completionMode: Indexed, completions: 3, parallelism: 3, successPolicy: {rules: [{succeededIndexes: "0"}]}'

kn annotate pods -l app=lead lingers=; does exit-0 -l app=lead,batch.kubernetes.io/job-completion-index=0

kn annotate pods -l app=lead lingers-

IMAGE=exit-42 job fatal 'podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {operator: In, values: [42]}}]}'
IMAGE=exit-42 job part 'completionMode: Indexed, completions: 2, backoffLimitPerIndex: 3,
  podFailurePolicy: {rules: [{action: FailIndex, onExitCodes: {operator: NotIn, values: [1]}}]}'

job calm 'backoffLimit: 0, podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}]}'
job elastic 'completionMode: Indexed, completions: 3, parallelism: 3'

evict "$(kn get pods -l app=calm -o 'jsonpath={..metadata.name}')"; sleep 11

change job/elastic '{"spec":{"completions":1,"parallelism":1}}'

kn delete job/elastic --cascade=orphan
