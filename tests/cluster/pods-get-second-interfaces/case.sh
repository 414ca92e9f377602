# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: cni-plugins curl busybox
# Debian's CNI plugins on an agent, with real packets to a device on its field network, and through a power cut.
. "$TOP/tests/cluster/networks.sh"
own_hosts 6
make_field_network
equip 6
start_agent 6 --join "$(address 2)" --token "$(new_token agent)"
eventually 30 k wait --for=condition=Ready node/h6
eventually 10 host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data" --run-dir /run/coracle

echo 'a Pod waits for its definition'
attached_pod fixed h6 '[{"name": "fixed", "interface": "plant0", "ips": ["192.0.2.10/24", "2001:db8::10/64"], "mac": "02:00:00:00:0A:10",
  "default-route": ["192.0.2.1"]}]'
eventually 10 has_event fixed "NetworkAttachmentDefinition $NS/fixed: not found"
network fixed '"plugins": [{"type": "macvlan", "master": "field0", "capabilities": {"ips": true},
    "ipam": {"type": "static", "routes": [{"dst": "::/0", "gw": "2001:db8::1"}]}},
  {"type": "tuning", "mtu": 1400, "capabilities": {"mac": true}}]'
CNI_VERSION=0.3.1 network leased '"type": "macvlan", "master": "field0", "ipam": {"type": "dhcp"}'
CNI_VERSION=0.2.0 network inner '"type": "bridge", "bridge": "inner0", "ipam": {"type": "host-local", "subnet": "198.51.100.0/24"}'
network port "\"type\": \"host-device\", \"device\": \"field1\", $(one_address 192.0.2.20)"
attached_pod leased h6 '[{"name": "leased", "mac": "02:00:00:00:0a:11"}, {"name": "inner", "ips": ["198.51.100.9"]}]'
attached_pod port h6 "port, $NS/inner@side0"
eventually_equal 30 192.0.2.10 seen_as fixed
eventually_equal 30 192.0.2.20 seen_as port
eventually 30 seen_as leased
lease=$(seen_as leased)
eventually_equal 10 "coracle eth0 $(kn get pod fixed -o 'jsonpath={.status.podIPs[*].ip}')
$NS/fixed plant0 192.0.2.10 2001:db8::10" network_status fixed
contains "network-status" "$(network_status leased)" "$NS/leased net1 $lease"$'\n'"$NS/inner net2 198.51.100.9"
equal "a chained plugin" "$(kn exec fixed -- cat /sys/class/net/plant0/{mtu,address} | xargs)" "1400 02:00:00:00:0a:10"
equal "through the bridge" "$(kn exec port -- wget -qO- http://198.51.100.9:8080)" leased

echo 'the default route moves only on request, also after a repair of eth0, and the cluster stays in reach'
host 6 ip link del coracle0
for pod in fixed leased; do eventually 10 kn exec $pod -- nslookup -type=a kubernetes.default.svc.cluster.local; done
contains "default-route" "$(kn exec fixed -- ip route get 203.0.113.1)" "via 192.0.2.1 dev plant0"
lacks "a plugin's default route" "$(kn exec fixed -- ip -6 route)" "via 2001:db8::1"
equal "NetworkDegraded" "$(grep -c degraded "$WORK/h6/log" || true)" 0
contains "beside DHCP's router" "$(kn exec leased -- ip route get 203.0.113.1)" "dev $(either eth0 net1)"  # eth0 may have no IPv4

echo 'a static address has one holder'
kn create -f - <<< '{apiVersion: v1, kind: Pod, metadata: {name: twin, annotations: {k8s.v1.cni.cncf.io/networks: "[{\"name\": \"fixed\", \"ips\": [\"192.0.2.10/24\"]}]"}},
  spec: {containers: [{name: main, image: "coracle.local/demo:1"}]}}'
eventually 20 has_event twin FailedScheduling
attached_pod bound-twin h6 '[{"name": "fixed", "ips": ["192.0.2.10/24"]}]'
eventually 20 has_event bound-twin 192.0.2.10
refuses "holds the address 192.0.2.10" attached_pod far-twin h5 '[{"name": "fixed", "ips": ["192.0.2.10/24"]}]'
kn create -f - <<< '{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: twins}, spec: {selector: {matchLabels: {app: twins}}, template: {
  metadata: {labels: {app: twins}, annotations: {k8s.v1.cni.cncf.io/networks: "[{\"name\": \"fixed\", \"ips\": [\"192.0.2.10/24\"]}]"}},
  spec: {nodeSelector: {kubernetes.io/hostname: h5}, containers: [{name: main, image: "coracle.local/demo:1"}]}}}}'
eventually 20 kn wait --for condition=PodScheduled=false pod -l app=twins --timeout 1s
equal "the holder" "$(pod_at 192.0.2.10)" fixed
kn delete daemonset twins
kn delete pod twin bound-twin

echo 'a Pod waits for a definition, which may have a static address'
kn create -f - <<< '{apiVersion: v1, kind: Pod, metadata: {name: early, annotations: {k8s.v1.cni.cncf.io/networks: later}},
  spec: {containers: [{name: main, image: "coracle.local/demo:1"}]}}'
eventually 20 has_event early "lack a network of the Pod"
kn delete pod early

echo 'who may write, read and use a definition'
kn create rolebinding tenant --clusterrole admin --user tenant
refuses Forbidden kn --as tenant annotate net-attach-def inner a=b
as_node() { kn --as "system:node:$1" --as-group system:nodes "${@:2}"; }
as_node h6 get net-attach-def inner
refuses Forbidden as_node h6 get net-attach-def
refuses Forbidden as_node h5 get net-attach-def inner
refuses "cannot update the annotation" as_node h6 replace --raw "/api/v1/namespaces/$NS/pods/port/status" \
  -f <(kn get pod port -o json | sed s/side0/side1/)
owner=$NS
NS=default attached_pod guest h6 "$owner/inner"
NS=default eventually 10 has_event guest "not shared"
kn annotate net-attach-def inner coracle.io/shared=true
eventually_equal 20 leased k exec guest -- wget -qO- http://198.51.100.9:8080
k delete pod guest

echo 'after a power cut the Pods get their addresses again without a server'
eventually 20 grep -q coracle.io/shared "$WORK/h6/data/memory"
crash 6
boot 6
equip 6
# shellcheck disable=SC2086
cut_off 6 $SERVERS
start_agent 6
eventually_equal 30 port pod_at 192.0.2.20
eventually_equal 30 fixed pod_at 192.0.2.10
eventually_equal 30 leased pod_at "$lease"
mend 6

echo 'nothing is left, although the definitions go first'
kn delete net-attach-def --all
kn delete pods --all
host 6 ip link show field1
equal "leases" "$(leases)" ""
equal "records" "$(ls "$WORK/h6/data/networks")" ""
lacks "mounts" "$(host 6 cat /proc/mounts)" coracle/networks
equal "DHCP daemons" "$(processes 'dhcp daemon')" ""
