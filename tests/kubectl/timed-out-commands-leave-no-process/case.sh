# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A probe that times out is killed with all that it started, and its zombies do not pile up under a PID 1 that reaps none.
kn apply -f - << 'END'
apiVersion: v1
kind: Pod
metadata: {name: app}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: escaping
    image: coracle.local/demo:1
    command: [sleep, "999"]
    readinessProbe:
      exec: {command: [sh, -c, 'test -e /tmp/ok && exit; echo >> /tmp/tries; (setsid sleep 1001 &); (sleep 1002 > /dev/null 2>&1 &);
        (setsid env -i sleep 1004 < /dev/null > /dev/null 2>&1 &); sleep 1003 | cat']}
      periodSeconds: 1
  - name: script
    image: coracle.local/demo:1
    command: [sleep, "999"]
    readinessProbe:
      exec: {command: [sh, -c, 'test -e /tmp/ok && exit; echo >> /tmp/tries; sleep 1000; true']}
      periodSeconds: 1
END
has_tried() { [ "$(kn exec app -c script -- grep -c '' /tmp/tries)" -ge 4 ]; }
eventually 20 has_tried
for name in escaping script; do kn exec app -c $name -- touch /tmp/ok; done
kn wait --for=condition=Ready pod/app --timeout=60s
for name in escaping script; do lacks "processes of $name" "$(kn exec app -c $name -- ps -o args)" "sleep 100"; done
zombies=$(kn exec app -c script -- ps -o stat | awk '/^Z/ {count++} END {print count + 0}')
tries=$(kn exec app -c script -- grep -c '' /tmp/tries)
[ "$zombies" -lt "$tries" ] || fail "$zombies zombies after $tries timeouts"
