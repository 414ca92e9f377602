# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016
# hostUsers: false. It needs Linux 6.3 for ID-mapped mounts of tmpfs; an older kernel must refuse the container by that name.
pod() {  # pod NAME POD_FIELDS SECURITY_CONTEXT
  cat << END
---
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  hostUsers: false
  terminationGracePeriodSeconds: 0
  $2
  containers:
  - name: main
    image: coracle.local/demo:1
    command: [sh, -c, 'until [ -e /tmp/quit ]; do sleep 1; done']
    securityContext: {$3}
    volumeMounts: [{name: host, mountPath: /host}, {name: host, mountPath: /file, subPath: file}, {name: work, mountPath: /work},
      {name: image, mountPath: /image}]
  volumes: [{name: host, hostPath: {path: $WORK/$NS}}, {name: work, emptyDir: {}}, {name: image, image: {reference: "coracle.local/demo:1"}}]
END
}
inside() { kn exec "$1" -- sh -c "$2"; }  # inside POD SCRIPT
mkdir "$WORK/$NS"
echo secret > "$WORK/$NS/file"
chmod 600 "$WORK/$NS/file"
{
  pod first 'securityContext: {sysctls: [{name: net.ipv4.tcp_fin_timeout, value: "7"}]}' 'capabilities: {add: [NET_ADMIN, SYS_ADMIN]}'
  pod second 'shareProcessNamespace: true' 'procMount: Unmasked, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}'
} | kn create -f -

if [ "$(printf '6.3\n%s\n' "$(uname -r)" | sort -V | head -n 1)" != 6.3 ]; then
  is_refused() { [[ $(kn get pod first -o 'jsonpath={.status.containerStatuses}') == *"hostUsers: false needs"* ]]; }
  eventually 20 is_refused
else
  kn wait --for=condition=Ready pod/first pod/second --timeout="${PATIENCE:-120}s"
  read -r _ first count < <(inside first 'cat /proc/self/uid_map')
  read -r _ second _ < <(inside second 'cat /proc/self/gid_map')
  equal "IDs of a Pod" "$count" 65536
  ((first >= 65536 && second >= 65536 && first != second)) || fail "the Pods start at $first and $second"
  equal "its root on the node" "$(ps -o uid= -p "$(pgrep -o -U "$first" -f /tmp/quit)" | xargs)" "$first"
  equal "owners" "$(inside first 'stat -c %u / /bin/busybox /image/bin/busybox /etc/hosts /work /file /var/run/secrets/*/*/token' | sort -u)" 0
  equal "a file of the node's root" "$(inside first 'cat /file; touch /bin/new /host/new; chown 9 /host/new')" secret
  equal "the owner on the node" "$(stat -c %u "$WORK/$NS/new")" 9
  equal "a sysctl" "$(inside first 'cat /proc/sys/net/ipv4/tcp_fin_timeout')" 7
  inside first 'ip addr add 192.0.2.9/32 dev lo && hostname changed'
  refuses "not permitted" inside first 'mknod /tmp/disk b 8 0'
  inside second 'httpd -p 80 -h /www'
  contains "the network" "$(inside first "wget -qO- http://$(kn get pod second -o 'jsonpath={.status.podIP}')/none 2>&1 || true")" 404
  equal "masked by default" "$(inside first 'wc -c < /proc/interrupts')" 0
  contains "procMount: Unmasked" "$(inside second 'cat /proc/interrupts')" CPU0
  equal "the shared first process" "$(inside second 'cat /proc/1/comm')" pause
  inside first 'touch /tmp/quit'
  eventually_equal 20 "1 true" kn get pod first -o 'jsonpath={.status.containerStatuses[0].restartCount} {.status.containerStatuses[0].ready}'
fi
kn delete pods --all
equal "the node's directory" "$(cat "$WORK/$NS/file")" secret
