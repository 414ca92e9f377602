# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: curl
# After an outage of all servers an agent checks its whole state, but receives only what has changed. It never receives
# managedFields or the status of other nodes.
. "$TOP/tests/cluster/nat.sh"
cluster_ip() { either "10.43.$1.$2" "fd43::$(($1 * 100 + $2))"; }
own_hosts 6 7
export KUBECONFIG=$WORK/h6/kubeconfig
start_server 6
eventually 10 is_ready 6
start_agent 7 --join "$(address 6)" --token "$(token_on 6 create)"
padding=$(head -c 4000 /dev/zero | tr '\0' x)
for n in $(seq 50); do
  echo "{\"apiVersion\": \"v1\", \"kind\": \"Service\", \"metadata\": {\"name\": \"s$n\", \"annotations\": {\"a\": \"$padding\"}},
         \"spec\": {\"clusterIP\": \"$(cluster_ip 1 "$n")\", \"ports\": [{\"port\": 80}]}}"
done | ks 6 create --validate=false -f - > /dev/null
has_rule() { host 7 nft list table "$(either ip ip6)" coracle | grep -F "$1 "; }
eventually 20 has_rule "$(cluster_ip 1 50)"
eventually 20 nodes_ready 6 2

python3 - "$WORK/h7/data/agent.json" > "$WORK/h7/agent.pem" << 'END'
import json, sys
identity = json.load(open(sys.argv[1]))
print(identity["key"], identity["certificate"], sep="\n")
END
as_agent() { curl -sSfk -A agent --cert "$WORK/h7/agent.pem" "https://$(url_host 6):6443$1"; }
contains "an administrator's Service" "$(ks 6 get --raw /api/v1/namespaces/default/services/s1)" managedFields
for path in /api/v1/namespaces/default/services/s1 /api/v1/services "/api/v1/services?watch=1&timeoutSeconds=1"; do
  answer=$(as_agent "$path")
  contains "$path" "$answer" '"name":"s1"'
  lacks "$path" "${answer//$padding/}" managedFields
done

before=$(uplink_bytes 7)
for n in $(seq 10); do
  ks 6 patch node h6 --subresource=status -p "{\"status\": {\"conditions\": [{\"type\": \"Busy\", \"status\": \"True\", \"message\": \"$n$padding\"}]}}" > /dev/null
done
ks 6 create service clusterip marker --clusterip "$(cluster_ip 2 1)" --tcp 80 > /dev/null
eventually 10 has_rule "$(cluster_ip 2 1)"
used=$(($(uplink_bytes 7) - before))
echo "10 changes of another Node and a new Service: $used bytes"
[ "$used" -lt 20000 ] || fail "the agent was sent the status of another node"

stop_daemon 6
cut_off 7 6
start_server 6
eventually 10 is_ready 6
ks 6 delete service s1 > /dev/null
ks 6 create service clusterip late --clusterip "$(cluster_ip 2 2)" --tcp 80 > /dev/null
stop_daemon 6
start_server 6
eventually 10 is_ready 6
before=$(uplink_bytes 7)
mend 7
eventually 20 has_rule "$(cluster_ip 2 2)"
eventually 10 eval "! has_rule $(cluster_ip 1 1)"
has_rule "$(cluster_ip 1 2)" > /dev/null
used=$(($(uplink_bytes 7) - before))
echo "the return after an outage, with 200,000 bytes of Services: $used bytes"
[ "$used" -lt 60000 ] || fail "the agent listed everything again"
