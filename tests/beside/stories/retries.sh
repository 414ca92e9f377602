# SPDX-License-Identifier: GPL-2.0-or-later
IMAGE=exit-1 job again 'completionMode: Indexed, completions: 2, parallelism: 2, backoffLimitPerIndex: 1'; IMAGE=exit-1 job twice 'backoffLimit: 1'; sleep 12

job spared 'completionMode: Indexed, completions: 1, backoffLimitPerIndex: 0, podFailurePolicy: {rules: [{action: Ignore, onExitCodes: {operator: In, values: [3]}}]}'
job queue 'parallelism: 2'; job patient 'podReplacementPolicy: Failed'; job eager

does exit-3 -l app=spared; does exit-0 "$(kn get pods -l app=queue -o 'jsonpath={.items[0].metadata.name}')"; sleep 11

kn annotate pods -l 'app in (patient, eager)' lingers=; kn delete pods -l 'app in (patient, eager)' --wait=false; sleep 11

kn annotate pods --all lingers-; sleep 11

kn label pods -l app=eager batch.kubernetes.io/controller-uid-

job counted 'completionMode: Indexed, completions: 3, parallelism: 3, successPolicy: {rules: [{succeededIndexes: "0-1", succeededCount: 1}]}'

does exit-0 -l app=counted,batch.kubernetes.io/job-completion-index=2

does exit-0 -l app=counted,batch.kubernetes.io/job-completion-index=1

IMAGE=exit-0 job "$(printf 'a%.0s' {1..60})" 'completionMode: Indexed, completions: 1'

kn annotate pods -l app=patient lingers=; kn delete job/patient --cascade=foreground --wait=false
