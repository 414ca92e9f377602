# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Holes and hard links do not count towards a sizeLimit. The blocks of many tiny files do.
host 4 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h4/data" --run-dir /run/coracle
add_pod() {  # add_pod NAME SCRIPT
  ks 1 -n "$NS" apply -f - << END
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeName: h4
  terminationGracePeriodSeconds: 1
  volumes: [{name: d, emptyDir: {sizeLimit: 2Mi}}]
  containers:
  - {name: main, image: coracle.local/demo:1, volumeMounts: [{name: d, mountPath: /d}], command: [sh, -c, 'cd /d; $2; touch done; exec sleep 999']}
END
}
# shellcheck disable=SC2016  # the container's shell expands them
{
  eventually 20 add_pod sparse 'dd if=/dev/zero of=a bs=1M count=1 seek=199; for i in $(seq 60); do ln a $i; done'
  eventually 30 ks 1 -n "$NS" exec sparse -- test -e /d/done
  add_pod tiny 'for i in $(seq 1000); do echo > $i; done'
}
eventually_equal 40 Evicted ks 1 -n "$NS" get pod tiny -o 'jsonpath={.status.reason}'
ks 1 -n "$NS" exec sparse -- true
equal "the sparse Pod" "$(ks 1 -n "$NS" get pod sparse -o 'jsonpath={.status.phase}')" Running
