# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: /usr/bin/python3
. "$TOP/tests/csi/lib.sh"
new_csi_hosts 6 7
touch "$STORE"/{hung.NodeStageVolume.hang,bad.NodePublishVolume.fail}
for name in hung bad good; do
  csi_claim $name
  NODE=h6 claim_pod $name $name
  attach $name 6
done
runs good
eventually 20 has_event bad 'the array is offline'
kc exec good -- sh -c 'echo kept > /v/note'

echo "== the driver's limit of three volumes"
kc cordon h7
csi_claim fourth
claim_pod fourth fourth
eventually 20 has_event fourth 'exceed max volume count'
kc delete pod fourth bad --timeout 120s

echo "== the driver dies in a call, and returns with another node ID"
eventually 20 was_called 6 NodeStageVolume hung
stop_driver 6
eventually_equal 20 '' registered_id 6
equal "a volume without its driver" "$(kc exec good -- cat /v/note)" kept
rm "$STORE"/hung.*
start_driver 6 other
eventually_equal 20 other registered_id 6
runs hung

echo "== a driver that registers slowly with a new daemon"
touch "$STORE/None.GetInfo.hang"
kill_daemon 6
start_csi_agent 6
sleep 3
rm "$STORE/None.GetInfo.hang"
! has_event good 'not found in the list' || fail "a running Pod got a warning"

echo "== a driver that claims to have unmounted"
touch "$STORE/good.stay"
kc delete pod good --wait=false
NODE=h7 claim_pod successor good
eventually 20 has_event good 'resource busy'
eventually 20 has_event successor Multi-Attach
equal "the data of a volume that is still mounted" "$(cat "$STORE/good/note")" kept
rm "$STORE/good.stay"
is_gone pod/good
attach good 7
runs successor

echo "== a power cut"
crash 6
boot 6
start_csi_agent 6
start_driver 6
eventually_equal 20 id-6 registered_id 6
eventually_equal 30 2 driver_mounts 6
eventually 20 kc exec hung -- touch /v/again
test -e "$STORE/hung/again"

echo "== a volume that cannot be unstaged holds no Pod, and is detached without its PersistentVolume"
touch "$STORE/hung.NodeUnstageVolume.fail"
kc delete pod/hung pvc/hung pv/csi-hung --timeout 120s
kc get "$(attachment hung 6)"
rm "$STORE"/hung.*
is_gone "$(attachment hung 6)"
eventually_equal 20 '' kc get node h6 -o 'jsonpath={.status.volumesAttached[*]}'

echo "== a dead node keeps its volume until it is out of service"
crash 7
NODE=h6 claim_pod third good
eventually 20 has_event third Multi-Attach
kc taint node h7 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute
eventually_equal 60 '' kc get "$(attachment good 7)" --ignore-not-found -o name
attach good 6
runs third
equal "the data on the other node" "$(kc exec third -- cat /v/note)" kept

echo "== a shutdown unmounts"
host 6 "$CORACLE" stop --data-dir "$WORK/h6/data" --pid-file "$WORK/h6/coracle.pid" --cgroup-parent "$CGROUP_PARENT-h6"
equal "mounts after the shutdown" "$(driver_mounts 6)" 0
