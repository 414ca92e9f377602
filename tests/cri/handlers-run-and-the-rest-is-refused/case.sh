# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
pod() {  # pod NAME SPEC_FIELDS [CONTAINER_FIELDS]
  kn create -f - << YAML
{apiVersion: v1, kind: Pod, metadata: {name: $1, labels: {name: $1}}, spec: {terminationGracePeriodSeconds: 0, $2,
  containers: [{name: c, image: "coracle.local/demo:1", command: [httpd, -f, -p, "80", -h, /etc], ${3:-}}]}}
YAML
}
for handler in marked absent; do
  echo "{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: $handler}, handler: $handler}" | k create -f -
done
kn create -f - << YAML
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: closed},
 spec: {podSelector: {matchLabels: {name: closed}}, policyTypes: [Egress]}}
YAML
pod plain "hostname: plain"
kn wait --for=condition=Ready pod/plain --timeout=120s
[ ! -e "$WORK/marked.log" ] || fail "a Pod without a RuntimeClass used the handler"
pod marked "runtimeClassName: marked"
pod absent "runtimeClassName: absent"
pod users "hostUsers: false"
pod strict "securityContext: {supplementalGroupsPolicy: Strict}"
pod volume "volumes: [{name: v, image: {reference: 'coracle.local/demo:1'}}]"
pod recursive "volumes: [{name: v, emptyDir: {}}]" "volumeMounts: [{name: v, mountPath: /v, readOnly: true, recursiveReadOnly: Enabled}]"
pod storage "restartPolicy: Never" "resources: {limits: {ephemeral-storage: 1Mi}}"
kn wait --for=condition=Ready pod/marked pod/storage --timeout=120s
kn exec storage -- dd if=/dev/zero of=/tmp/large bs=1M count=2
id=$(pod_field marked .status.containerStatuses[0].containerID)
contains "calls of the handler" "$(cat "$WORK/marked.log")" "start ${id#containerd://}"
kn annotate pod marked coracle.io/runtime-handler-
equal "handler after an edit" "$(pod_field marked '.metadata.annotations.coracle\.io/runtime-handler')" marked
eventually 10 has_warning absent 'no runtime for "absent" is configured'
eventually 10 has_warning users "hostUsers: false is not supported with a CRI runtime"
eventually 10 has_warning strict "supplementalGroupsPolicy: Strict is not supported by containerd://"
eventually 10 has_warning volume 'the image volume "v" is not supported with a CRI runtime'
eventually 10 has_warning recursive "recursiveReadOnly: Enabled is not supported with a CRI runtime"
refuses "ctr --namespace k8s.io images import" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/data" --run-dir "$WORK/run"

# The policy holds for the first packet of a new Pod.
for name in open closed; do
  kn run $name --image=coracle.local/demo:1 --labels name=$name --restart=Never --command -- \
    sh -c "timeout 10 wget -qO- http://$(pod_field plain .status.podIP)/passwd || exit 1"
done
eventually_equal 20 Succeeded pod_field open .status.phase
eventually_equal 20 Failed pod_field closed .status.phase
eventually_equal 40 Evicted pod_field storage .status.reason
k delete runtimeclass marked absent
