# SPDX-License-Identifier: GPL-2.0-or-later
cat <<'Y' | kn apply -f -
apiVersion: batch/v1
kind: Job
metadata: {name: three}
spec:
  completions: 3
  parallelism: 2
  template:
    spec:
      restartPolicy: Never
      containers: [{name: main, image: "coracle.local/demo:1", command: ["true"]}]
Y
kn wait --for=condition=Complete job/three --timeout=120s
equal counted "$(kn get job three -o 'jsonpath={.status.succeeded} {.status.uncountedTerminatedPods}')" '3 {}'
contains row "$(kn get job three --no-headers)" '3/3'
equal 'nothing is held back' "$(kn get pods -l job-name=three -o 'jsonpath={.items[*].metadata.finalizers}')" ''
eventually 5 sh -c "'$KUBECTL' -n $NS describe job three | grep -q 'Job completed'"

cat <<'Y' | kn apply -f -
apiVersion: batch/v1
kind: Job
metadata: {name: bad}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers: [{name: main, image: "coracle.local/demo:1", command: ["false"]}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: indexed}
spec:
  completions: 2
  parallelism: 2
  completionMode: Indexed
  ttlSecondsAfterFinished: 5
  template:
    spec:
      restartPolicy: Never
      containers: [{name: main, image: "coracle.local/demo:1", command: [sh, -c, "echo index $JOB_COMPLETION_INDEX on $(hostname)"]}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: slow}
spec:
  activeDeadlineSeconds: 2
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers: [{name: main, image: "coracle.local/demo:1", command: [sleep, "3600"]}]
Y
kn wait --for=condition=Complete job/indexed --timeout=120s
equal indexes "$(kn get job indexed -o 'jsonpath={.status.completedIndexes}')" 0,1
contains 'output of index 1' "$(kn logs -l batch.kubernetes.io/job-completion-index=1)" 'index 1 on indexed-1'
kn wait --for=condition=Failed job/bad --timeout=120s
equal why "$(kn get job bad -o 'jsonpath={.status.conditions[?(@.type=="Failed")].reason}')" BackoffLimitExceeded
equal failures "$(kn get job bad -o 'jsonpath={.status.failed}')" 1
kn wait --for=condition=Failed job/slow --timeout=120s
equal 'too slow' "$(kn get job slow -o 'jsonpath={.status.conditions[?(@.type=="Failed")].reason}')" DeadlineExceeded

# A queue may change what the pods of a suspended Job ask for, not what they run.
kn create job queued --image=coracle.local/demo:1 --dry-run=client -o yaml -- true | sed 's/^spec:/&\n  suspend: true/' | kn apply -f -
eventually 5 sh -c "'$KUBECTL' -n $NS get job queued -o 'jsonpath={.status.conditions[0]}' | grep -q lastProbeTime.*Suspended"
kn set resources job/queued --requests=cpu=10m
refuses 'field is immutable' kn set image job/queued queued=other
kn patch job queued -p '{"spec":{"suspend":false}}'
kn wait --for=condition=Complete job/queued --timeout=120s
equal 'asked for' "$(kn get pods -l job-name=queued -o 'jsonpath={.items[0].spec.containers[0].resources.requests.cpu}')" 10m

# A TTL that is over takes Job and pods along.
eventually_equal 15 '' kn get job indexed -o name --ignore-not-found
eventually_equal 15 '' kn get pods -l job-name=indexed -o name
kn delete job three bad slow queued
eventually_equal 15 '' kn get pods -o name
