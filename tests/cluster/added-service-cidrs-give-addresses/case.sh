# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Cluster IPs come from added ServiceCIDRs, have one owner through all servers, and keep their range from being deleted.
# needs IPv4: it tests dual stack
. "$TOP/tests/cluster/nat.sh"
agent=${AGENTS##* }
range() { echo "{\"apiVersion\": \"networking.k8s.io/v1\", \"kind\": \"ServiceCIDR\", \"metadata\": {\"name\": \"$1\"}, \"spec\": {\"cidrs\": [$2]}}" | ks 2 create -f -; }
condition() { ks 3 get servicecidr "$1" -o 'jsonpath={.status.conditions[0].status}/{.status.conditions[0].reason}'; }
service() {  # service SERVER NAME ADDRESS
  echo "{\"apiVersion\": \"v1\", \"kind\": \"Service\", \"metadata\": {\"name\": \"$2\"}, \"spec\": {\"clusterIP\": \"$3\",
         \"selector\": {\"host\": \"h$agent\"}, \"ports\": [{\"port\": 80, \"targetPort\": 8080}]}}" |
    ks "$1" create --raw "/api/v1/namespaces/$NS/services" -f - > /dev/null
}
page() { host "$1" timeout 2 busybox wget -qO- "http://$2/"; }
host "$agent" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$agent/data" --run-dir /run/coracle > /dev/null
eventually 10 ks 1 -n "$NS" get serviceaccount default
web_pod "$agent"

refuses "does not match the current range" service 1 web 10.44.0.5
equal "warnings" "$(range more '"10.44.0.0/24", "fd44::/64"' 2>&1 > /dev/null)" ""
service 3 web 10.44.0.5
service 1 six fd44::1:0:0:5
refuses "not in the valid range" service 1 broadcast 10.44.0.255
eventually_equal 10 True/Ready condition more
# The hosts have no default route.
for n in 1 "$agent"; do eventually_equal 30 "h$agent" page "$n" 10.44.0.5; done

racers=()
for n in $SERVERS; do service "$n" "racer$n" 10.44.0.6 2> /dev/null & racers+=($!); done
wait "${racers[@]}" || true
equal "owners of one address" "$(ks 1 -n "$NS" get services | grep -c '10.44.0.6 ')" 1

ks 1 create -f - > /dev/null 2>&1 <<< '{"apiVersion": "networking.k8s.io/v1", "kind": "IPAddress", "metadata": {"name": "10.44.0.7"},
  "spec": {"parentRef": {"resource": "printers", "name": "a"}}}'
refuses "already allocated" service 2 reserved 10.44.0.7
ks 1 delete ipaddress 10.44.0.7 > /dev/null

range pods '"10.42.200.0/24"'
range lan '"172.30.0.0/28"'
range beside-the-lan '"172.30.0.128/28"'
eventually_equal 10 False/InvalidRange condition pods
eventually_equal 10 False/RangeOverlap condition lan
refuses "does not match the current range" service 2 in-pods 10.42.200.5
refuses "does not match the current range" service 2 in-lan 172.30.0.14
is_warned() { ks 1 get node "h$agent" -o json | grep "ServiceCIDR 172.30.0.128/28 overlaps the network 172.30.0.0/24"; }
eventually 20 is_warned
lacks "routes" "$(host "$agent" ip route)" /28
ks 1 delete servicecidr pods lan beside-the-lan > /dev/null

ks 1 delete servicecidr more --wait=false > /dev/null
eventually_equal 10 False/Terminating condition more
refuses "does not match the current range" service 2 too-late 10.44.0.8
equal "a Service of a terminating range" "$(page "$agent" 10.44.0.5)" "h$agent"
range successor '"10.44.0.0/23"'
ks 1 -n "$NS" delete service six > /dev/null
eventually 10 eval '! ks 1 get servicecidr more'
ks 1 -n "$NS" delete services,pods --all > /dev/null
ks 1 delete servicecidr successor > /dev/null
for n in 1 "$agent"; do eventually 10 eval "! host $n ip route | grep 10.44."; done

# When service-cidr is full, addresses come from an added range.
own_hosts 6
start_server 6 --service-cidr 10.43.0.0/28
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
services() { for n; do echo "{\"apiVersion\": \"v1\", \"kind\": \"Service\", \"metadata\": {\"name\": \"s$n\"}, \"spec\": {\"ports\": [{\"port\": 80}]}}"; done | ks 6 create --validate=false -f -; }
services {1..12} > /dev/null
refuses "range is full" services 13
ks 6 create -f - <<< '{"apiVersion": "networking.k8s.io/v1", "kind": "ServiceCIDR", "metadata": {"name": "two"}, "spec": {"cidrs": ["10.45.0.0/30"]}}'
services 13 14 > /dev/null
equal "their addresses" "$(ks 6 get services s13 s14 -o 'jsonpath={.items[*].spec.clusterIP}' | tr ' ' '\n' | sort | xargs)" "10.45.0.1 10.45.0.2"
refuses "range is full" services 15
