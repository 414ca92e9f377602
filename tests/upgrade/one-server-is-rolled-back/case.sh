# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A server and an agent are upgraded from the binary $RELEASED and lose power, and the firmware falls back: first onto the
# data as they are, which loses nothing, and then onto the roll-back copy. Only the old binary is used for either.
own_hosts 6 7
released start_shop 6 7
cp "$KUBECONFIG" "$WORK/laptop"
export KUBECONFIG=$WORK/laptop
data=$WORK/h6/data
ks 6 create secret generic before --from-literal=a=before
dump_objects 6 "$WORK/objects.before"
power_cut() { for n in 6 7; do crash "$n"; boot "$n"; done; }
all_works() {
  eventually 20 is_ready 6
  eventually 30 nodes_ready 6 2
  for n in 6 7; do eventually 30 serves_page "$n"; done
  eventually 30 serves_claim 7
  equal Secret "$(ks 6 get secret before -o 'jsonpath={.data.a}' | base64 -d)" before
  eventually 20 ks 6 -n shop logs db-0
}

power_cut
start_server 6
start_agent 7
all_works
copy=$(sha256sum < "$data/rollback/state.backup")
on 6 secrets rotate
ks 6 create secret generic after --from-literal=a=after
stop_daemon 6
start_server 6
eventually 20 is_ready 6
equal "the copy after a restart" "$(sha256sum < "$data/rollback/state.backup")" "$copy"

power_cut
released start_server 6
released start_agent 7
all_works
equal Secret "$(ks 6 get secret after -o 'jsonpath={.data.a}' | base64 -d)" after

# The new release stores an object that the old one cannot read.
stop_daemon 6
start_server 6
eventually 20 is_ready 6
python3 -c 'import json
print(json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "wide"}, "data": {f"k{n}": "" for n in range(11000)}}))' \
  > "$WORK/wide.json"
ks 6 create -f "$WORK/wide.json"
crash 6
boot 6
contains restore.sh "$(host 6 env CORACLE="$RELEASED" sh "$data/rollback/restore.sh" --node-name h6)" Restored
released start_server 6
all_works
objects_are_as_in 6 "$WORK/objects.before"
refuses NotFound ks 6 get secret after
refuses NotFound ks 6 get configmap wide
test -d "$data/store.before-rollback/log"

# The next upgrade makes a new copy.
stop_daemon 6
start_server 6
all_works
equal copies "$(grep -c 'kept the state for a roll-back' "$WORK/h6/log")" 2
