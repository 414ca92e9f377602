# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: /usr/bin/python3
. "$TOP/tests/csi/lib.sh"
new_csi_hosts 6
equal "the CSINode" "$(kc get csinode h6 -o 'jsonpath={.spec.drivers[0].allocatable.count} {.spec.drivers[0].topologyKeys[0]}')" '3 test.coracle.io/rack'

kc create secret generic array --from-literal password=stage
kc create secret generic vault --from-literal password=inline
mknod "$STORE/raw" b 60 1  # no driver has this number
csi_claim data Filesystem "volumeAttributes: {tier: gold}, nodeStageSecretRef: {namespace: $NS, name: array}"
csi_claim raw Block
mkdir "$STORE/fixed"
host 6 mount --bind -o ro "$STORE/fixed" "$STORE/fixed"  # It refuses fsGroup, as an NFS export with root_squash does.
csi_claim fixed
claim_pod fixed fixed
claim_pod first data
claim_pod second data
claim_pod block raw 'volumeDevices: [{name: v, devicePath: /dev/raw}]'
NODE=h6 csi_pod inline 'csi: {driver: test.coracle.io, readOnly: true, fsType: xfs, nodePublishSecretRef: {name: vault}, volumeAttributes: {csi.storage.k8s.io/pod.name: forged}}'
NODE=h6 csi_pod typo 'csi: {driver: absent.coracle.io}'
NODE=h6 csi_pod unused 'csi: {driver: test.coracle.io, fsType: late}' 'volumeMounts: []'
runs unused
lacks "the calls for a volume that no container uses" "$(calls 6 NodePublishVolume csi-)" '"late"'
kc patch pod unused --subresource ephemeralcontainers -p '{"spec": {"ephemeralContainers": [{"name": "debug", "image": "coracle.local/demo:1",
  "command": ["grep", "-c", "store/csi-.* /v ", "/proc/self/mountinfo"], "volumeMounts": [{"name": "v", "mountPath": "/v"}]}]}}'
runs inline
for text in '"password": "inline"' '"readonly": true' '"fsType": "xfs"' 'pod.name": "inline"' 'ephemeral": "true"' '{\"vault\":{\"token\":\"ey'; do
  contains "the request for an inline volume" "$(calls 6 NodePublishVolume csi-)" "$text"
done
equal "calls before the volume is attached" "$(calls 6 NodeStageVolume data)" ''

attach data 6
attach raw 6
attach fixed 6
for pod in first second block fixed; do runs $pod; done
for text in '"password": "stage"' '"lun": "7"' '"tier": "gold"' '"flags": ["noatime"]'; do
  contains "the request to stage" "$(calls 6 NodeStageVolume data)" "$text"
done
equal "stagings for two Pods" "$(calls 6 NodeStageVolume data | wc -l)" 1
kc exec first -- sh -c 'echo kept > /v/note'
equal "the owner, with fsGroup" "$(stat -c %u:%g "$STORE/data/note")" 1000:2000
contains "a device that may be opened" "$(kc exec block -- sh -c 'cat /dev/raw 2>&1; true')" 'No such device or address'
host 6 sh -c 'readlink /run/kubelet/pods/*/volumeDevices/kubernetes.io~csi/csi-raw' | grep volumeDevices/publish/csi-raw/

kc patch pv csi-data -p '{"spec":{"capacity":{"storage":"2Gi"}}}'
kc patch pvc data --subresource status -p '{"status":{"allocatedResourceStatuses":{"storage":"NodeResizePending"}}}'
eventually_equal 20 2Gi kc get pvc data -o 'jsonpath={.status.capacity.storage}{.status.allocatedResourceStatuses.storage}'
contains "the request to expand" "$(calls 6 NodeExpandVolume data)" 2147483648
used_bytes() { kc get --raw /api/v1/nodes/h6/proxy/metrics | sed -n 's/^kubelet_volume_stats_used_bytes.*"data"} //p'; }
eventually_equal 20 25 used_bytes
eventually 20 has_event typo 'driver name absent.coracle.io not found'
eventually_equal 20 1 kc logs unused -c debug

# A Pod that is deleted while the daemon is down is known only from the mount list.
kill_daemon 6
kc delete pod first --force
start_csi_agent 6
eventually 20 was_called 6 NodeUnpublishVolume data
eventually_equal 20 kept kc exec second -- cat /v/note
equal "unstagings while a Pod is left" "$(calls 6 NodeUnstageVolume data)" ''

touch "$STORE/fixed.deleted"  # The node must unmount it without the driver.
kc delete pods --all --timeout 120s
equal "mounts without Pods" "$(driver_mounts 6)" 0
equal "directories of Pods" "$(host 6 ls /run/kubelet/pods)" ''
equal "the data" "$(cat "$STORE/data/note")" kept
is_gone "$(attachment data 6)"
eventually_equal 20 '' kc get node h6 -o 'jsonpath={.status.volumesInUse[*]}{.status.volumesAttached[*]}'
lacks "the driver's log" "$(cat "$WORK/h6/calls")" Traceback
