# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016
# needs: cni-plugins curl busybox containerd
# Plugins, sandboxes and daemons that fail, on an agent with crun and one with containerd.
. "$TOP/tests/cluster/networks.sh"
. "$TOP/tests/cri/hosts.sh"
own_hosts 6 7
make_field_network
start_containerd_on 7
for n in 6 7; do equip $n; done
start_agent 6 --join "$(address 2)" --token "$(new_token agent)"
start_agent 7 --join "$(address 3)" --token "$(new_token agent)" --container-runtime-endpoint unix:///run/containerd/containerd.sock
eventually 30 k wait --for=condition=Ready node/h6 node/h7
eventually 10 host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data" --run-dir /run/coracle
plugin() { printf '#!/bin/sh\n%s\n' "$2" | host 6 install /dev/stdin "/opt/cni/bin/$1"; }
restarts() { kn get pod "$1" -o 'jsonpath={.status.containerStatuses[0].restartCount}'; }
uid_of() { kn get pod "$1" -o 'jsonpath={.metadata.uid}'; }
records() { ls "$WORK/h6/data/networks"; }

echo 'a failing plugin fails only its Pod, and what the plugin before it took is freed'
plugin hangs '[ $CNI_COMMAND = DEL ] || sleep 7777'
plugin crashes 'kill -SEGV $$'
plugin babbles 'echo hello'
plugin floods yes
last=30
for name in hangs crashes babbles floods absent; do
  network $name "\"plugins\": [{\"type\": \"macvlan\", \"master\": \"field0\", $(one_address 192.0.2.$last)}, {\"type\": \"$name\"}]"
  attached_pod $name h6 $name
  last=$((last + 1))
done
contains "a path as the type" "$(network path '"type": "../../../bin/true"' 2>&1)" "Warning: spec.config: type must be the file name"
attached_pod path h6 path
contains "a bad annotation" "$(attached_pod twice h6 a@eth0 2>&1)" "Warning: k8s.v1.cni.cncf.io/networks: the Pod already has"
network port "\"type\": \"host-device\", \"device\": \"field1\", $(one_address 192.0.2.20)"
network leased '"type": "macvlan", "master": "field0", "ipam": {"type": "dhcp"}'
for name in port leased; do attached_pod $name h6 $name; done
eventually_equal 30 192.0.2.20 seen_as port
eventually 30 seen_as leased
eventually 10 has_event crashes "plugin crashes: killed by signal 11"
eventually 10 has_event babbles 'printed no valid CNI result: "hello"'
eventually 10 has_event floods "printed more than 64 KiB"
eventually 10 has_event absent '"absent" is not installed'
eventually 10 has_event path "type must be the file name"
eventually 10 has_event twice "already has the interface"
kn delete pods crashes babbles floods absent path twice
eventually 70 has_event hangs "plugin hangs: timed out after"

echo 'leases are renewed while the daemon is down, and the next daemon ends the plugin that it left'
eventually 10 pgrep -f 'sleep 7777'
kill_daemon 6
acknowledgements() { grep -c ACK "$FIELD/dhcp.log"; }
eventually 20 prints_other_than "$(acknowledgements)" acknowledgements
start_agent 6
kn delete pod hangs
equal "plugins" "$(processes 'sleep 7777')" ""
equal "leases" "$(leases)" 192.0.2.20
equal "restarts" "$(restarts port) $(restarts leased)" "0 0"

echo 'a Pod restarts when its DHCP daemon or its sandbox dies'
kill -9 "$(processes 'dhcp daemon')"
kill -9 "$(pgrep -of "coracle-shim.*$(uid_of port)")"
for name in port leased; do eventually_equal 30 1 restarts $name; done
has_event leased "The DHCP daemon has exited"
eventually_equal 30 192.0.2.20 seen_as port
eventually 30 seen_as leased

echo 'DEL is repeated after the Pod is gone'
plugin stubborn '[ $CNI_COMMAND = ADD ] && echo "{\"cniVersion\": \"1.0.0\"}" || rm /run/may-delete'
network stubborn '"type": "stubborn"'
attached_pod stubborn h6 stubborn
eventually 20 kn exec stubborn -- true
kn delete pods stubborn leased
eventually 10 has_event stubborn FailedDetachNetwork
host 6 touch /run/may-delete
eventually_equal 30 "$(uid_of port).json" records
host 6 test ! -e /run/may-delete

echo 'coracle stop gives the device back, with and without the daemon'
for before in true kill_daemon; do
  $before 6
  host 6 "$CORACLE" stop --data-dir "$WORK/h6/data" --run-dir /run/coracle --pid-file "$WORK/h6/coracle.pid" --cgroup-parent "$CGROUP_PARENT-h6"
  host 6 ip link show field1
  equal "after a stop" "$(leases)$(records)" ""
  start_agent 6
  eventually_equal 30 port pod_at 192.0.2.20
done

echo 'a power cut takes the files of a Pod that is deleted meanwhile'
crash 6
kn delete pod port --force
rm -r "$WORK/h6/data/pods/"* "$WORK/h6/data/memory"
boot 6
equip 6
start_agent 6
eventually_equal 30 "" leases

echo 'with containerd'
for name in port leased; do attached_pod $name h7 $name; done
eventually_equal 30 192.0.2.20 seen_as port
eventually 30 seen_as leased
kill_daemon 7
start_agent 7 --container-runtime-endpoint unix:///run/containerd/containerd.sock
kn delete pods port leased
host 7 ip link show field1
equal "leases" "$(leases)" ""

echo 'the device comes back although its IPAM plugin fails in ADD and in DEL'
network typo '"type": "host-device", "device": "field1", "ipam": {"type": "host-local", "subnet": "192.0.2/24"}'
attached_pod typo h6 typo
eventually 20 has_event typo "invalid CIDR"
kn delete pod typo
host 6 ip link set field1 up

echo 'each way of assigning addresses with each kind of link'
host 6 sh -ec 'ip link add name plant up type bridge; ip link set field0 master plant'
for link in '"macvlan", "master": "field1"' '"bridge", "bridge": "plant"' '"host-device", "device": "field1"'; do
  for ipam in '"ipam": {"type": "static", "addresses": [{"address": "192.0.2.40/24"}]}' "$(one_address 192.0.2.41)" '"ipam": {"type": "dhcp"}'; do
    network each "\"type\": $link, $ipam"
    attached_pod each h6 each
    eventually 30 network_status each
    eventually_equal 20 each pod_at "$(network_status each | awk 'END {print $3}')"
    kn delete pod each
  done
done

echo 'a refused network-status does not hold back the status'
kn create -f - << END
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "full", "annotations": {"k8s.v1.cni.cncf.io/networks": "port", "a": "$(printf %0262100d 0)"}},
 "spec": {"nodeName": "h6", "terminationGracePeriodSeconds": 1, "containers": [{"name": "main", "image": "coracle.local/demo:1", "command": ["sleep", "999"]}]}}
END
eventually 20 kn wait --for=condition=Ready pod/full
eventually 10 has_event full FailedNetworkStatus
kn delete pod full

echo "another form of the CRD keeps its objects, and stays; a deleted one comes back once a policy lets it"
crd=network-attachment-definitions.k8s.cni.cncf.io
for how in --server-side=true --server-side=false; do
  k apply $how -f - <<< "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: $crd},
    spec: {group: k8s.cni.cncf.io, scope: Namespaced, names: {plural: ${crd%%.*}, kind: NetworkAttachmentDefinition}, versions: [{name: v1,
      served: true, storage: true, schema: {openAPIV3Schema: {description: theirs, type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}"
done
restart_server() { stop_daemon 3; start_server 3; settle; }
restart_server
equal "the CRD" "$(ks 3 get crd $crd -o 'jsonpath={..openAPIV3Schema.description}')" theirs
kn get $crd port
k create -f - << 'END'
{apiVersion: v1, kind: List, items: [
  {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: no-crds}, spec: {validations: [{expression: "false"}],
    matchConstraints: {resourceRules: [{apiGroups: ["*"], apiVersions: ["*"], operations: [CREATE], resources: [customresourcedefinitions]}]}}},
  {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: no-crds},
    spec: {policyName: no-crds, validationActions: [Deny]}}]}
END
k delete crd $crd
restart_server
refuses NotFound k get crd $crd
k delete validatingadmissionpolicy,validatingadmissionpolicybinding no-crds
eventually 30 k get crd $crd
