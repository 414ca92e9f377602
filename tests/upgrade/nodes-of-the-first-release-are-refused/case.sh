# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A server, an agent and a joining device that run $RELEASED, a commit of 0.1.0, are refused with the way to upgrade. Once all
# devices run this build, the cluster is whole.
SERVERS="6 7 8"
own_hosts 6 7 8 9 10
released start_shop "$SERVERS" 9
cp "$KUBECONFIG" "$WORK/laptop"
export KUBECONFIG=$WORK/laptop
eventually_equal 20 3 voters_by 6
dump_objects 6 "$WORK/objects.before"
way="runs Coracle 0.1, which this release does not work with; upgrade the cluster to 0.2.0 first, or stop all devices and upgrade them together"
logs() { grep -qF "$2 $way" "$WORK/h$1/log"; }  # logs N SUBJECT
readiness() { ks 6 get node "$1" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}'; }

for n in $SERVERS; do stop_daemon "$n"; done
for n in 6 7; do start_server "$n"; done
released start_server 8
eventually 30 is_ready 6
eventually 30 logs 6 "a server"
eventually 30 logs 8 "a server"
eventually_equal 90 Unknown readiness h9
eventually 60 grep -qF "$way" "$WORK/h9/log"
serves_page 9
for role in agent server; do
  refuses "the joining device $way" host 10 timeout 20 "$RELEASED" $role --join "$(address 6)" --token "$(token_on 6 create --role $role)" \
    --node-name h10 --data-dir "$WORK/h10/$role" --run-dir /run/coracle --pid-file /run/coracle.pid --shim "$(dirname "$RELEASED")/coracle-shim"
done

for n in 8 9; do stop_daemon "$n"; done
start_server 8
start_agent 9
eventually 30 is_ready 8
eventually 60 nodes_ready 6 4
eventually 60 pods_run 6
serves_claim 9
objects_are_as_in 8 "$WORK/objects.before"
