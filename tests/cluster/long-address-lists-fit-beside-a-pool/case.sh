# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Services list as many addresses of the load-balancer-pool as a cluster may store. A server with 64 MiB survives that, also at its
# next start, and gives out only the addresses that follow them.
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
pool=$(either 100.64.0.0/10 fd64::/96)
start_small() { with_memory_cap $((64 << 20)) start_server 6 --load-balancer-pool "$pool"; eventually 60 is_ready 6; }
start_small
PER_SERVICE=100000 SERVICES=6
addresses() {  # addresses FIRST COUNT: of the pool, as the items of a JSON list
  python3 -c 'import ipaddress, sys
pool, first, count = ipaddress.ip_network(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])
print(",".join(f"\"{pool[first + index]}\"" for index in range(count)))' "$pool" "$@"
}
create_service() {  # create_service NAMESPACE NAME SPEC
  printf '{"metadata":{"name":"%s"},"spec":{"ports":[{"port":80}],%s}}' "$2" "$3" > "$WORK/h6/service.json"
  ks 6 create --raw "/api/v1/namespaces/$1/services" -f "$WORK/h6/service.json" > /dev/null
}
has_address() { [ "\"$(ks 6 get service "$1" -o 'jsonpath={.status.loadBalancer.ingress[0].ip}')\"" = "$(addresses "$2" 1)" ]; }

for n in $(seq 0 $((SERVICES - 1))); do
  ks 6 create namespace "lists-$n"
  create_service "lists-$n" list "\"externalIPs\":[$(addresses $((1 + n * PER_SERVICE)) $PER_SERVICE)]"
done
listed=$((SERVICES * PER_SERVICE))
create_service default first '"type":"LoadBalancer"'
eventually 60 has_address first $((listed + 1))
stop_daemon 6
start_small
create_service default second '"type":"LoadBalancer"'
eventually 60 has_address second $((listed + 2))
daemon_alive 6
