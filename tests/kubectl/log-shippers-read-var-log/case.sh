# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A Pod that mounts /var/log, or only /var/log/pods, reads the logs of others under the kubelet's names, and nothing else of theirs.
kn create -f - > /dev/null << 'END'
apiVersion: v1
kind: Pod
metadata: {name: shipper}
spec:
  terminationGracePeriodSeconds: 0
  volumes: [{name: all, hostPath: {path: /var/log}}, {name: pods, hostPath: {path: /var/log/pods/, type: Directory}}]
  containers:
  - name: all
    image: coracle.local/demo:1
    command: [sleep, "600"]
    securityContext: {readOnlyRootFilesystem: true}
    volumeMounts: [{name: all, mountPath: /var/log, readOnly: true}]
  - name: pods
    image: coracle.local/demo:1
    command: [sleep, "600"]
    volumeMounts: [{name: pods, mountPath: /var/log/pods, readOnly: true}]
  - {name: none, image: coracle.local/demo:1, command: [sleep, "600"]}
END
kn wait --for=condition=Ready pod/shipper --timeout=120s > /dev/null
kn create -f - > /dev/null << 'END'
apiVersion: v1
kind: Pod
metadata: {name: app}
spec:
  terminationGracePeriodSeconds: 0
  volumes: [{name: state, emptyDir: {}}]
  containers:
  - name: main
    image: coracle.local/demo:1
    command: [sh, -c, 'if [ -e /state/ran ]; then echo second; sleep 600; else touch /state/ran; echo first; fi']
    volumeMounts: [{name: state, mountPath: /state}]
END
eventually_equal 30 second kn logs app
eventually_equal 30 "1 true" kn get pod app -o 'jsonpath={.status.containerStatuses[0].restartCount} {.status.containerStatuses[0].ready}'
uid=$(kn get pod app -o 'jsonpath={.metadata.uid}')
id=$(kn get pod app -o 'jsonpath={.status.containerStatuses[0].containerID}')
pod_link=/var/log/pods/${NS}_app_$uid container_link=/var/log/containers/app_${NS}_main-${id#*://}.log

lines() { kn exec shipper -c "$1" -- sh -c "cat $2" | cut -d' ' -f2- | sort | xargs; }  # lines CONTAINER FILES
equal "by container ID" "$(lines all "$container_link")" "stdout F second"
equal "both runs" "$(lines all "/var/log/containers/app_${NS}_*.log")" "stdout F first stdout F second"
equal "only /var/log/pods" "$(lines pods "$pod_link/main/*.log")" "stdout F first stdout F second"
equal "of the data directory" "$(kn exec shipper -c all -- ls "$WORK/data")" logs
refuses "Read-only" kn exec shipper -c pods -- rm "$pod_link/main/0.log"
refuses "No such file" kn exec shipper -c none -- ls "$WORK/data/logs"

# /var/log may be in memory, and release 0.1.0 kept the files in the Pod's directory. What belongs to no Pod goes, if it is ours.
stop_server
rm -r /var/log/containers "$pod_link" "$WORK/data/pods/$uid/logs"
mv "$WORK/data/logs/$uid" "$WORK/data/pods/$uid/logs"
mkdir "$WORK/data/logs/gone"
ln -s "$WORK/data/logs/gone" /var/log/pods/a_b_gone
ln -s /elsewhere /var/log/pods/a_b_foreign
start_server
equal "after a restart" "$(lines all "$container_link")" "stdout F second"
equal "kubectl logs" "$(kn logs app --previous)" first
equal "links without a Pod" "$(cd /var/log/pods && echo a_b_*)" a_b_foreign
eventually 10 test ! -e "$WORK/data/logs/gone"

kn delete pod app > /dev/null
eventually 10 test ! -L "$pod_link" -a ! -e "$WORK/data/logs/$uid"
lacks "links of a deleted Pod" "$(ls /var/log/containers)" "app_$NS"
rm /var/log/pods/a_b_foreign
