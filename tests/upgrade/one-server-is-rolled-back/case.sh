# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A server and an agent are upgraded from the binary $RELEASED and lose power, and the firmware falls back: first onto the
# data as they are, which loses nothing, and then onto the backup of the upgrade. Only the old binary is used for either.
own_hosts 6 7
released start_shop 6 7
cp "$KUBECONFIG" "$WORK/laptop"
export KUBECONFIG=$WORK/laptop
data=$WORK/h6/data
ks 6 create secret generic before --from-literal=a=before
dump_objects 6 "$WORK/objects.before"
upgrade_backups() { compgen -G "$data/backups/h6_upgrade-*.backup" | wc -l; }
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
on 6 secrets rotate
ks 6 create secret generic after --from-literal=a=after
stop_daemon 6
start_server 6
eventually 20 is_ready 6
equal "backups after a restart" "$(upgrade_backups)" 1

power_cut
released start_server 6
released start_agent 7
all_works
equal Secret "$(ks 6 get secret after -o 'jsonpath={.data.a}' | base64 -d)" after

# The backup of the upgrade lacks what was written later.
stop_daemon 6
start_server 6
eventually 20 is_ready 6
ks 6 create configmap later
crash 6
boot 6
restore_released 6
released start_server 6
all_works
objects_are_as_in 6 "$WORK/objects.before"
refuses NotFound ks 6 get secret after
refuses NotFound ks 6 get configmap later

# The next upgrade takes a new backup.
before=$(upgrade_backups)
stop_daemon 6
start_server 6
all_works
equal backups "$(upgrade_backups)" $((before + 1))
