# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Three servers and an agent of the binary $RELEASED are upgraded one by one while writes go on. No write is lost, no
# container restarts, no workload rolls and no Node becomes NotReady. At each step both releases lead once. Then all go back.
SERVERS="6 7 8"
own_hosts 6 7 8 9
released start_shop "$SERVERS" 9
cp "$KUBECONFIG" "$WORK/laptop"
export KUBECONFIG=$WORK/laptop
ks 6 create namespace "$NS" > /dev/null
voters() { on 6 member list | grep -c voter; }
eventually_equal 20 3 voters
containers() { for each in $SERVERS 9; do echo "h$each: $(host "$each" pgrep -f '^/busybox httpd' | xargs)"; done; }
restarts() { ks 6 -n shop get pods -o 'jsonpath={.items[*].status.containerStatuses[*].restartCount}' | tr -d ' 0'; }
transitions() { ks 6 get nodes -o 'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].lastTransitionTime}'; }
dump_objects 6 "$WORK/objects.before"
containers_before=$(containers)
transitions_before=$(transitions)

# Through each server: writes that the leader has to decide, a Secret, a deletion, and the logs of the agent's Pod.
step=0
everything_works() {
  local n name
  for n in $SERVERS; do
    name=step-$((++step))
    ks "$n" -n "$NS" create service nodeport "$name" --tcp=80 > /dev/null
    ks "$n" -n "$NS" create secret generic "$name" --from-literal=a="$name" > /dev/null
    equal Secret "$(ks "$(one_other_than "$n")" -n "$NS" get secret "$name" -o 'jsonpath={.data.a}' | base64 -d)" "$name"
    ks "$n" -n "$NS" delete secret "$name" > /dev/null
    ks "$n" -n shop logs db-0 > /dev/null
    equal exec "$(ks "$n" -n shop exec db-0 -- /busybox cat /data/text)" from-the-claim
  done
  ks 6 -n "$NS" run "$name" --image=coracle.local/none:1 --image-pull-policy=Never --overrides='{"spec": {"nodeName": "h9"}}' > /dev/null
  eventually_equal 20 ErrImageNeverPull ks 6 -n "$NS" get pod "$name" -o 'jsonpath={.status.containerStatuses[0].state.waiting.reason}'
  for n in $SERVERS 9; do serves_page "$n" || fail "the Pod on h$n does not serve"; done
  more_acknowledged 30 20
}

start_writers
for upgraded in $SERVERS; do
  stop_daemon "$upgraded"
  start_server "$upgraded"
  eventually 20 is_ready "$upgraded"
  for leads in 8 6; do
    eventually 20 on 6 leader transfer "h$leads"
    everything_works
  done
done
contains "the new command's status of the old agent" "$(host 9 "$CORACLE" status --data-dir "$WORK/h9/data" --run-dir /run/coracle)" "agent: h9"
stop_daemon 9
start_agent 9
eventually 20 ks 6 -n shop logs db-0
everything_works
upgraded_nodes() { ks 6 get nodes | grep -cF "+coracle.$("$CORACLE" version | cut -d' ' -f2)"; }
eventually_equal 30 4 upgraded_nodes
equal "containers after the upgrade" "$(containers)" "$containers_before"

# And back, in the opposite order.
stop_daemon 9
released start_agent 9
for downgraded in $SERVERS; do
  stop_daemon "$downgraded"
  released start_server "$downgraded"
  eventually 20 is_ready "$downgraded"
done
eventually 20 ks 6 -n shop logs db-0
everything_works
stop_writers 60000

equal containers "$(containers)" "$containers_before"
equal "restart counts above 0" "$(restarts)" ""
equal "when the Nodes became Ready" "$(transitions)" "$transitions_before"
serves_claim 9
for n in $SERVERS; do objects_are_as_in "$n" "$WORK/objects.before"; done
for field in clusterIP 'ports[0].nodePort'; do
  equal "$field that Services share" "$(ks 6 get services -A -o "jsonpath={range .items[*]}{.spec.$field}{'\n'}{end}" | sed '/^$/d' | sort | uniq -d)" ""
done
