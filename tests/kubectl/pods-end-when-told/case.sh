# SPDX-License-Identifier: GPL-2.0-or-later
sed "s#\$WORK#$WORK#" <<'Y' | kn apply -f -
apiVersion: v1
kind: Pod
metadata: {name: deaf}
spec:
  terminationGracePeriodSeconds: 2
  containers: [{name: main, image: "coracle.local/demo:1", command: [sh, -c, "trap '' TERM; while :; do sleep 1; done"]}]
---
apiVersion: v1
kind: Pod
metadata: {name: polite}
spec:
  terminationGracePeriodSeconds: 3600
  containers:
  - name: main
    image: coracle.local/demo:1
    command: [sh, -c, "trap 'echo term >> /h/log; exit 0' TERM; while :; do sleep 0.1; done"]
    lifecycle: {preStop: {sleep: {seconds: 1}}}
    volumeMounts: [{name: h, mountPath: /h}]
  volumes: [{name: h, hostPath: {path: $WORK/polite, type: DirectoryOrCreate}}]
---
apiVersion: v1
kind: Pod
metadata: {name: called}
spec:
  terminationGracePeriodSeconds: 3600
  containers:
  - name: main
    image: coracle.local/demo:1
    command: [sh, -c, "mkdir -p /www/cgi-bin; printf '#!/bin/sh\\necho called > /h/log; echo; echo ok\\n' > /www/cgi-bin/bye; chmod +x /www/cgi-bin/bye; trap exit TERM; httpd -f -p 8080 -h /www & wait"]
    readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
    lifecycle: {preStop: {httpGet: {path: /cgi-bin/bye, port: 8080}}}
    volumeMounts: [{name: h, mountPath: /h}]
  volumes: [{name: h, hostPath: {path: $WORK/called, type: DirectoryOrCreate}}]
---
apiVersion: v1
kind: Pod
metadata: {name: expires}
spec:
  activeDeadlineSeconds: 1
  terminationGracePeriodSeconds: 1
  containers: [{name: main, image: "coracle.local/demo:1", command: [sleep, "3600"]}]
Y
kn wait --for=condition=Ready pod/deaf pod/polite pod/called --timeout=120s
since() { echo $((($(date +%s%N) - $1) / 1000000)); }
# The deaf Pod never ends by itself, and the others have an hour of grace: that each is gone shows what ended it.
at=$(date +%s%N); kn delete pod deaf --timeout=120s; took=$(since "$at")
[ "$took" -ge 1800 ] || fail "a deaf pod was gone after $took ms, with 2 s of grace"
timed "a deaf pod with 2 s of grace" "$took" 19000
at=$(date +%s%N); kn delete pod polite --timeout=120s; took=$(since "$at")
equal "the signal arrived" "$(cat "$WORK/polite/log")" term
[ "$took" -ge 900 ] || fail "a polite pod was gone after $took ms, with a hook of 1 s"
kn delete pod called --timeout=120s
equal "the hook was called" "$(cat "$WORK/called/log")" called
eventually_equal 10 Failed kn get pod expires -o 'jsonpath={.status.phase}'
equal reason "$(kn get pod expires -o 'jsonpath={.status.reason}')" DeadlineExceeded
equal "no fault of anyone" "$(kn get events --field-selector involvedObject.name=expires,reason=DeadlineExceeded -o 'jsonpath={.items[0].type}')" Normal
contains event "$(kn get events --field-selector involvedObject.name=deaf)" "Stopping container main"
kn run forced --image=coracle.local/demo:1 --overrides='{"spec":{"terminationGracePeriodSeconds":3600}}' --command -- sleep 54321
kn wait --for=condition=Ready pod/forced --timeout=120s
kn delete pod forced --force --grace-period=0 --wait=false
refuses NotFound kn get pod forced
eventually_equal 10 "" processes 'sleep 54321'
kn delete pod expires
# Nothing of them is left in the kernel, whatever the version of its control groups.
eventually_equal 10 "" find /sys/fs/cgroup -path "*/$CGROUP_PARENT/*pod*"
