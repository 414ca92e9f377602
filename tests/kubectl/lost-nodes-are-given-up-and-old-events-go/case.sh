# SPDX-License-Identifier: GPL-2.0-or-later
# The server's clocks are put forward, so that nobody has to wait for them.
g++ -shared -fPIC -o "$WORK/hurried.so" "$TOP/tests/cluster/shifted_clock.cc"
after() { printf '%-8s' "$1" 1<> "$WORK/hurry"; }  # seconds since the start
after 0
stop_server
trap 'kn delete pods --all --force; k delete nodes -l paper; stop_server; rm -f "$WORK/data/time"; start_server' EXIT
CLOCK_HURRIES=1 CLOCK_SHIFT=$WORK/hurry LD_PRELOAD=$WORK/hurried.so start_server
told() { kn get events -o custom-columns=:message "${@:2}" | grep "$1"; }
of_node() { k get node "$1" -o "jsonpath={$2}"; }

for node in silent remote removed; do
  paper $node $node
  kn run $node --image coracle.local/demo:1 --overrides "{\"spec\": {\"nodeName\": \"$node\"}}"
  eventually_equal 5 0 of_node $node '.metadata.annotations.node\.alpha\.kubernetes\.io/ttl'
done
parts() { k get nodes -o custom-columns=:spec.podCIDR | grep '^10\.42\.' | sort -u | wc -l; }
eventually_equal 5 4 parts
# While no node is ready, no Pod is evicted. The server's own node cannot be relied on for that: a write that lasts across a step of the
# clock looks like a hung disk.
paper steady steady
k annotate node steady coracle.io/heartbeat-seconds=600
k annotate node remote coracle.io/evict-after=never
k delete node removed
eventually 5 told 'Removing Node removed' -n default

after 25; k get node node-1  # which is heard of meanwhile
after 45
eventually_equal 10 node.kubernetes.io/unreachable of_node silent '.spec.taints[?(@.effect=="NoExecute")].key'
contains 'why' "$(k describe node silent)" 'Kubelet stopped posting node status.'
eventually_equal 5 '' kn get pod removed --ignore-not-found
lacks 'for five minutes it is tolerated' "$(kn get pod silent)" Terminating

for time in $(seq 70 25 370); do after "$time"; k get node node-1; done
eventually 10 told "Marking for deletion Pod $NS/silent"
contains 'nobody ends it' "$(kn get pod silent)" Terminating
equal 'a node that may be cut off' "$(of_node remote '.spec.taints[*].effect')" NoSchedule
lacks 'keeps its pods' "$(kn get pod remote)" Terminating
k taint node silent node.kubernetes.io/out-of-service:NoExecute
eventually_equal 5 '' kn get pod silent --ignore-not-found

after 4800
eventually_equal 10 '' kn get events --field-selector involvedObject.name=silent -o name
