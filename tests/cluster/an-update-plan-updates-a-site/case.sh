# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# An UpdatePlan with stand-ins for rauc and reboot. tests/field has the faults, and tests/boot the real RAUC.
own_hosts 6 7
. "$TOP/tests/updates/devices.sh"
new_device 6 server
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
new_device 7 agent --join "$(address 6)" --token "$(token_on 6 create --role agent)" --node-label ring=first
eventually 20 nodes_ready 6 2
status() { "$CORACLE" update status --kubeconfig "$KUBECONFIG" "$@"; }
equal "without a plan" "$(status)" "There is no update plan."
refuses 'no update plan "x"' status x
for version in 2 foreign; do make_bundle $version; done

refuses "unknown time zone Mars/Olympus" apply_plan 2 'window: {start: "01:00", end: "02:00", timeZone: Mars/Olympus}'
as_node=(--as system:node:h7 --as-group system:nodes)
patch_annotation() { k patch node "$1" --type merge -p "metadata: {annotations: {coracle.io/update-$2: x}}" "${@:3}"; }
refuses "only an UpdatePlan" patch_annotation h7 order
refuses "only an UpdatePlan" patch_annotation h7 order "${as_node[@]}"
refuses "only an UpdatePlan" k replace --raw /api/v1/nodes/h7/status "${as_node[@]}" \
  -f <(k annotate node h7 coracle.io/update-order=x --dry-run=client -o json | grep -v resourceVersion)
refuses "only the node itself" patch_annotation h7 report
refuses "orbidden" patch_annotation h6 report "${as_node[@]}"
for role in view edit admin; do
  k create clusterrolebinding "some-$role" --clusterrole $role --user someone
done
refuses no k auth can-i create updateplans --as someone
refuses no k auth can-i create updateplans "${as_node[@]}"

apply_plan foreign 'canary: {matchLabels: {ring: first}}'
await_plan "Stopped 0/2 h7: rauc install: signature verification failed"
contains "the status" "$(status)" "firmware: Stopped, 0 of 2 nodes updated"
lacks "the status" "$(status)" $'\033'
contains "the metrics" "$(k get --raw /metrics)" 'coracle_update_plan_phase{phase="Stopped",plan="firmware"} 1'
eventually_equal 10 Warning k get events --field-selector reason=UpdateStopped -o 'jsonpath={.items[*].type}'
take_downloads

k cordon h6
apply_plan 2 'canary: {matchLabels: {ring: first}}, drain: true'
expect_reboot 7
await_plan "Progressing 0/2 h7: Verifying: the firmware has not marked"
equal "cordoned during the trial" "$(cordoned_nodes)" "h6 h7"
mark_good 7
expect_update 6
await_plan "Complete 2/2"
equal "the versions" "$(version_of 6 7)" "2 2"
equal "the site's downloads" "$(take_downloads)" 0
eventually_equal 10 h6 cordoned_nodes
contains "the JSON" "$(status firmware -o json)" '"updated": 2'
contains "its list" "$(status -o json)" '"items": ['
contains "the table" "$(k get updateplans | xargs)" "NAME PHASE UPDATED NODES AGE MESSAGE firmware Complete 2 2"
for n in 6 7; do eventually 10 test ! -e "$WORK/h$n/data/update"; done

k delete updateplan firmware
is_forgotten() { [[ $(k get nodes -o json) != *coracle.io/update* ]]; }
eventually 10 is_forgotten
stop_serving_bundles
