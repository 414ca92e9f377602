# SPDX-License-Identifier: GPL-2.0-or-later
cat << 'Y' | kn apply -f -
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    image: coracle.local/demo:1
    command: [sh, -c, "exec sleep 7654"]
    resources: {requests: {cpu: 50m, memory: 16Mi}, limits: {cpu: 100m, memory: 32Mi}}
  - name: other
    image: coracle.local/demo:1
    command: [sh, -c, "exec sleep 3600"]
    resources: {requests: {cpu: 50m, memory: 16Mi}}
    resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]
Y
kn wait --for=condition=Ready pod/web --timeout=120s
# A container is added, sees the processes of another one, and can be talked to.
kn debug web --image=coracle.local/demo:1 -c look --target=main -- sh -c "tr '\0' ' ' < /proc/1/cmdline; echo; exec sleep 3600"
eventually 10 sh -c "'$KUBECTL' -n $NS logs web -c look | grep -q 'sleep 7654'"
contains status "$(kn get pod web -o 'jsonpath={.status.ephemeralContainerStatuses[0].state}')" running
equal 'runs in it' "$(kn exec web -c look -- echo here)" here
kn wait --for=condition=Ready pod/web --timeout=120s
contains 'takes input' "$(echo hello | kn debug -i web --image=coracle.local/demo:1 -c talk -- sh -c 'read word; echo "got $word"' 2>&1)" 'got hello'
eventually_equal 10 0 kn get pod web -o 'jsonpath={.status.ephemeralContainerStatuses[?(@.name=="talk")].state.terminated.exitCode}'
contains described "$(kn describe pod web)" 'Ephemeral Containers:'
# More memory and cpu without a new start.
uid=$(kn get pod web -o 'jsonpath={.metadata.uid}')
limit_of() { cat "/sys/fs/cgroup/memory/$CGROUP_PARENT/burstable/pod$uid/$1/memory.limit_in_bytes" 2> /dev/null || cat "/sys/fs/cgroup/$CGROUP_PARENT/burstable/pod$uid/$1/memory.max"; }
main() { kn get pod web -o "jsonpath={.status.containerStatuses[?(@.name==\"$1\")].$2}"; }
resize() { kn patch pod web --subresource=resize -p "{\"spec\":{\"containers\":[{\"name\":\"$1\",\"resources\":$2}]}}"; }
group=$(main main containerID | sed 's|^crun://.*|main-0|; s|^containerd://||')
equal before "$(limit_of "$group")" 33554432
resize main '{"limits":{"cpu":"200m","memory":"48Mi"}}'
eventually_equal 10 48Mi main main resources.limits.memory
equal after "$(limit_of "$group")" 50331648
equal 'not started again' "$(main main restartCount)" 0
equal allocated "$(main main allocatedResources.memory)" 16Mi
generation_of() { kn get pod web -o "jsonpath={$1}"; }
eventually_equal 5 "$(generation_of .metadata.generation)" generation_of '.status.conditions[?(@.type=="PodScheduled")].observedGeneration'
# One that wants a new start for it gets one.
resize other '{"requests":{"memory":"20Mi"}}'
eventually_equal 20 1 main other restartCount
eventually_equal 10 20Mi main other resources.requests.memory
# What the node does not have is not promised.
resize main '{"requests":{"cpu":"100m"},"limits":{"cpu":"500000"}}'
refuses "node didn't have enough allocatable resources: cpu, requested: 400000100" resize other '{"requests":{"cpu":"400000"}}'
refuses 'cannot be removed' kn patch pod web --subresource=resize --type=json -p '[{"op":"remove","path":"/spec/containers/0/resources/limits/memory"}]'
kn delete pod web --wait=false
