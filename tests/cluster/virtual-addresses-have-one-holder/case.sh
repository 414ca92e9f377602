# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Three servers with api-vip and a pool, and an agent with the only Pod. The client is this namespace, on their link.
# needs: curl
packet_sockets() { host "$1" tail -n +2 /proc/net/packet | wc -l; }
equal "packet sockets without the options" "$(packet_sockets 1)" 0
own_hosts 6 7 8 9
vip=$(lan_address 100) first=$(lan_address 101) second=$(lan_address 102) third=$(lan_address 103) six=fd30::101
# shellcheck disable=SC2034
SERVERS="6 7 8"
options=(--api-vip "$vip" --load-balancer-pool "$vip-$third")
[ "$first" = $six ] || options+=(--load-balancer-pool fd30::101-fd30::10f)
refused() {  # refused MESSAGE OPTIONS...
  # shellcheck disable=SC2046
  refuses "$1" host 6 "$CORACLE" server $(common_options 6) "${@:2}"
}
refused "api-vip: $(address 6) is this node's address" --api-vip "$(address 6)" "${ALL_FAMILIES[@]}"
refused 'load-balancer-pool: invalid value "172.30.0.9/24"' --load-balancer-pool 172.30.0.9/24
refused "overlaps the cluster's range $(either 10.43.0.0/16 fd43::/112)" --load-balancer-pool "$(either 10.43.1.0/28 fd43::100/124)" "${ALL_FAMILIES[@]}"

start_server 6 "${ALL_FAMILIES[@]}" "${options[@]}"
eventually 20 on 6 member list
host 6 "$CORACLE" kubeconfig --data-dir "$WORK/h6/data" --run-dir /run/coracle > "$WORK/vip.kubeconfig"
contains "coracle kubeconfig" "$(cat "$WORK/vip.kubeconfig")" "https://$(in_url "$vip"):6443"
kv() { "$KUBECTL" --kubeconfig "$WORK/vip.kubeconfig" --request-timeout=10s "$@"; }
eventually 20 kv get --raw /readyz
token=$(token_on 6 create --role server --uses 3)
for n in 7 8; do start_server $n --join "$vip" --token "$token" "${options[@]}"; done
start_agent 9 --join "$vip" --token "$token"
eventually 30 kv wait --for=condition=Ready node/h6 node/h7 node/h8 node/h9
voters() { on 6 member list | grep -c 'leader\|follower\|voter'; }
eventually_equal 20 3 voters
host 9 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h9/data" --run-dir /run/coracle
# shellcheck disable=SC2016
kv run web --image coracle.local/demo:1 --overrides '{"spec":{"nodeName":"h9"}}' -- sh -c \
  'cd /www; echo page > index.html; mkdir cgi-bin
   printf "#!/bin/sh\necho; echo \$REMOTE_ADDR" > cgi-bin/client; chmod +x cgi-bin/client; exec httpd -f -p [::]:8080'
service() {  # service NAME SPEC
  kv create -f - <<< "{apiVersion: v1, kind: Service, metadata: {name: $1},
    spec: {type: LoadBalancer, selector: {run: web}, ports: [{port: 80, targetPort: 8080}], $2}}"
}
ingress() { kv get service "$1" -o 'jsonpath={.status.loadBalancer.ingress[*].ip}'; }
pending() { kv get service "$1" -o 'jsonpath={.status.conditions[?(@.reason=="Pending")].message}'; }
page() { curl -s -m 2 "http://$(in_url "$1")${2:-}"; }

# Addresses.
service local "loadBalancerIP: '$third', externalTrafficPolicy: Local"
service web "ipFamilyPolicy: PreferDualStack"
eventually_equal 10 "$(either "$first $six" $six)" ingress web
service taken "loadBalancerIP: '$first'"
service outside "loadBalancerIP: '$vip'"
service last ""
eventually_equal 10 "$second" ingress last
service waiting ""
eventually_equal 10 "load-balancer-pool has no free $(either IPv4 IPv6) address" pending waiting
equal "a taken address" "$(pending taken)" "loadBalancerIP $first is used by Service default/web"
equal "the API's address" "$(pending outside)" "loadBalancerIP $vip is not in load-balancer-pool"
kv patch service last --subresource status -p '{"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.50"}]}}}'
eventually_equal 10 "$second" ingress waiting
equal "another controller's status" "$(ingress last)" 192.0.2.50
kv delete service taken outside last waiting

probe() { python3 "$TOP/tests/cluster/$CASE/probe.py" "$@"; }
declare -A host_of
for n in 6 7 8 9; do host_of[$(host $n ip -br link show eth0 | awk '{print $3}')]=$n; done
holders() { for mac in $(probe holders "$1"); do echo "${host_of[$mac]}"; done | paste -sd' '; }
holder() { holders "$1" | grep -x '[0-9]'; }  # fails unless there is exactly one
the_holder() { eventually 10 holder "$1" && holder "$1"; }
is_cached() { [ "${host_of[$(ip neigh show "$1" dev br0 | awk '{print $3}')]}" = "$(holder "$1")" ]; }
eventually_equal 5 "" holders "$second"

# With the policy Local the holder has the endpoint, and the Pod sees the client.
eventually_equal 20 "[$(either ::ffff: "")$(lan_address 254)]" page "$third" /cgi-bin/client
equal "the holder with Local" "$(the_holder "$third")" 9
eventually_equal 30 "$third" eval "on 9 status | grep -o $third"
shown_holders() { kv get service "$1" -o 'jsonpath={.status.conditions[?(@.type=="coracle.io/Announced")].message}'; }
eventually_equal 20 "$third is held by h9" shown_holders local

# A Service that any node could serve shares that address, which stays with the endpoint.
kv annotate service local metallb.universe.tf/allow-shared-ip=web
contains "an unsupported annotation" "$(kv create -f - 2>&1 <<< "{apiVersion: v1, kind: Service, metadata: {name: beside, annotations:
  {metallb.io/allow-shared-ip: web, kube-vip.io/loadbalancerIPs: '$third', metallb.io/address-pool: lan}},
  spec: {type: LoadBalancer, selector: {run: web}, ports: [{port: 81, targetPort: 8080}]}}")" "ignores these annotations: metallb.io/address-pool"
eventually_equal 10 page page "$third" :81
kv label node h9 node.kubernetes.io/exclude-from-external-load-balancers=
eventually_equal 5 "" holders "$third"
sleep 2  # Another candidate would take over meanwhile.
equal "holders without the endpoint" "$(holders "$third")" ""
kv label node h9 node.kubernetes.io/exclude-from-external-load-balancers-
kv delete service beside
eventually_equal 10 page page "$third"
kv label pod web run-
eventually_equal 5 "" holders "$third"
kv delete service local
kv label pod web run=web
kv label node h9 node.kubernetes.io/exclude-from-external-load-balancers=
eventually_equal 5 0 packet_sockets 9
for address in $first $six; do eventually_equal 10 page page "$address"; done

# fail_over WHAT COMMAND: the API must answer a read that needs a quorum.
fail_over() {
  local times
  times=$(probe outage "$WORK/h6/data/pki" "$2" "https://$(in_url "$vip"):6443/api/v1/namespaces/default" "http://$(in_url "$first")" "http://[$six]")
  timed "$1 (API, IPv4, IPv6: $times)" "$(tr ' ' '\n' <<< "$times" | sort -n | tail -n 1)" 14000
}
is_whole() {  # is_whole N: it is back, and the client uses the only holder of each address
  eventually 20 on "$1" health
  for address in $vip $first $six; do eventually 5 is_cached "$address"; done
}
n=$(the_holder "$vip")
eventually 10 on "$n" leader transfer "h$n"
eventually_equal 10 "$n" leader
fail_over "the leader's plug is pulled" "ip link set p$n down"
ip link set "p$n" up
is_whole "$n"

n=$(the_holder $six)
fail_over "a switch is cut off" "ip link set p$n nomaster"
ip link set "p$n" master br0
is_whole "$n"

# Two holders meet, of which the client has last heard the one without a quorum.
n=$(the_holder "$first")
others=$(other_than "$n")
ip link add name br1 up type bridge
for each in $others; do ip link set "p$each" master br1; done
last_word() { sed -n "/address=$first /h; \${x;p}" "$WORK/h$1/log"; }
has_taken_over() { [[ $(for each in $others; do last_word "$each"; done) == *"proxy: announcing"* ]]; }
eventually 10 has_taken_over
equal "the holder on the client's side" "$(the_holder "$first")" "$n"
for each in $others; do ip link set "p$each" master br0; done
ip link del br1
is_whole "$n"

n=$(the_holder "$first")
fail_over "a daemon hangs" "nsenter -t $(cat "$WORK/h$n/init") -p kill -STOP $(daemon_pid "$n")"
resume_daemon "$n"
is_whole "$n"

reported_holders() { on 6 status | sed -n "s/^h\(.\) holds the virtual address $1$/\1/p"; }
for address in $vip $first $six; do eventually_equal 60 "$(the_holder "$address")" reported_holders "$address"; done

# A server that has lost the others gives the API's address up, although its link works.
n=$(the_holder "$vip")
# shellcheck disable=SC2046
cut_off "$n" $(other_than "$n")
eventually 10 prints_other_than "$n" holder "$vip"
mend "$n"
is_whole "$n"

n=$(the_holder "$vip")
host "$n" nft flush ruleset
eventually 5 kv get --raw /readyz
stop_daemon "$n"
lacks "the tables of a stopped server" "$(host "$n" nft list tables)" coracle_vip
eventually 10 kv get --raw /readyz
contains "the Service's addresses" "$(ingress web)" "$first"
