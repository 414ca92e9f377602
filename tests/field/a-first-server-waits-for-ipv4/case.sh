# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Two first servers start without options and with only IPv6. One gets an IPv4 address in time.
# shellcheck disable=SC2034
FAMILY=6
own_hosts 6 7
start() { FAMILY=4 start_server "$1"; }  # which adds no range
api_address() { k --kubeconfig "$WORK/h$1/kubeconfig" get service kubernetes -o 'jsonpath={.spec.clusterIP}'; }
host 6 sh -ec 'ip link add name docker0 up type bridge; ip addr add 172.17.0.1/16 dev docker0; ip addr add 169.254.7.7/16 dev eth0'
for n in 6 7; do start $n; done
eventually 10 grep -q "waiting 15 s for IPv4" "$WORK/h7/log"
host 7 ip addr add 172.30.0.7/24 dev eth0
eventually_equal 20 10.43.0.1 api_address 7
eventually_equal 40 fd43::1 api_address 6

# The choice outlasts a power cut and other addresses.
for n in 6 7; do crash $n; boot $n; done
host 6 ip addr add 172.30.0.6/24 dev eth0
host 7 ip route add default via fd30::254
for n in 6 7; do start $n; done
eventually_equal 20 fd43::1 api_address 6
eventually 60 grep -q "no address of the cluster's family.*IPv4" "$WORK/h7/log"
