# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# One agent meets every obstacle between a plan and its reboot.
own_hosts 6 7
. "$TOP/tests/updates/devices.sh"
mount -t tmpfs -o size=256M tmpfs "$WORK/h7/data"
crash 7
boot 7
new_device 6 server
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
new_device 7 agent --join "$(address 6)" --token "$(token_on 6 create --role agent)"
eventually 20 nodes_ready 6 2
agent='nodeSelector: {matchLabels: {kubernetes.io/hostname: h7}}'
for version in 2 3 broken; do make_bundle $version; done
power_cycle() { crash 7; power_on 7; }
time_in() { TZ=Asia/Tokyo date -d "$1 hours" +%H:%M; }

echo "-- no RAUC, no file, the wrong file, no space"
echo 'exit 127' > "$WORK/h7/bin/rauc"
SOURCE="url: '$BUNDLE_URL/absent?key=hidden'" apply_plan 2 "$agent"
await_plan "Waiting 0/1 h7: Unsupported: rauc status: the program is not installed"
cat "$TOP/tests/updates/rauc.sh" > "$WORK/h7/bin/rauc"
await_plan "Waiting 0/1 h7: Downloading: .*404"
lacks "the message" "$(plan_says '')" hidden
SOURCE="url: '$BUNDLE_URL/3.raucb'" apply_plan 2 "$agent"
await_plan "Stopped 0/1 h7: .*its digest is $(digest_of 3)"
truncate -s 250M "$BUNDLES/large.raucb"
apply_plan large "$agent"
await_plan "Waiting 0/1 h7: Downloading: .*space"
rm "$BUNDLES/large.raucb"
equal "the downloads" "$(take_downloads)" 0

echo "-- a private registry, a power cut in the download, and a closed window"
echo "mirrors: {registry.test: {endpoint: ['$BUNDLE_URL']}}
configs: {'${BUNDLE_URL#*//}': {auth: {username: fleet, password: secret}}}" > "$WORK/h7/registries.yaml"
touch "$BUNDLES/stall"
SOURCE="artifact: 'registry.test/firmware:2'" apply_plan 2 "$agent, window: {start: '$(time_in 2)', end: '$(time_in -2)', timeZone: Asia/Tokyo}"
stored=$WORK/h7/data/update/$(digest_of 2 | cut -d: -f2)
eventually 20 test -s "$stored.part"
crash 7
received=$(stat -c %s "$stored.part")
rm "$BUNDLES/stall"
power_on 7
await_plan "Waiting 0/1 h7: Downloaded: waiting for the window"
equal "the downloads" "$(take_downloads)" "0 $received"

echo "-- a file that rots, and a power cut in the installation"
echo 9 | dd of="$stored.raucb" conv=notrunc status=none
touch "$WORK/h7/slow"
edit_plan "window: {start: '$(time_in -2)', end: '$(time_in 2)'}"
await_plan "h7: Installing"
power_cycle
rm "$WORK/h7/slow"
expect_update 7
await_plan "Complete 1/1"
equal "the version" "$(version_of 7)" 2

echo "-- a disruption budget holds the drain, and the plan is deleted"
k delete updateplan firmware
host 7 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h7/data"
IMAGE=coracle.local/demo:1
k apply -f - << END
apiVersion: apps/v1
kind: Deployment
metadata: {name: pinned}
spec:
  selector: {matchLabels: {app: pinned}}
  template:
    metadata: {labels: {app: pinned}}
    spec: {nodeName: h7, terminationGracePeriodSeconds: 1, containers: [{name: main, image: "$IMAGE", command: [sleep, "9999"]}]}
END
k run bare --image "$IMAGE" --overrides '{"spec": {"nodeName": "h7"}}' --command -- sleep 9999
k rollout status deployment/pinned --timeout=120s
pinned=$(k get pods -l app=pinned -o name)
k create pdb pinned --selector app=pinned --min-available 1
apply_plan broken "$agent, drain: true"
await_plan "h7: Draining: waiting for the Pod default/pinned-.*disruption budget"
is_activated 7
k delete updateplan firmware
eventually 10 is_not_activated 7
equal "cordoned nodes" "$(cordoned_nodes)" ""
eventually 10 test ! -e "$WORK/h7/data/update"

echo "-- a roll-back"
k delete pdb pinned
apply_plan broken "$agent, drain: true"
expect_reboot 7
await_plan "Stopped 0/1 h7: rolled back to slot root.1"
refuses "not found" k get "$pinned"
k get pod bare
eventually_equal 10 "" cordoned_nodes

echo "-- a node that returns too late, and a retry"
apply_plan 3 "$agent"
eventually_equal 20 7 rebooting
crash 7
edit_plan "timeoutSeconds: 1"
await_plan "Stopped 0/1 h7: the reboot timed out"
power_on 7
mark_good 7
await_plan "Stopped 1/1"
edit_plan "retry: 1"
await_plan "Complete 1/1"
equal "the versions" "$(version_of 6 7)" "1 3"
stop_serving_bundles
umount -l "$WORK/h7/data"
