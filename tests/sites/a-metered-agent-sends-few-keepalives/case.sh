# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: wireguard curl
# The metered agent 9 is the servers' neighbour, and 11 is behind NAT.
own_hosts 6 7 8 9 10 11
make_site 10 11
host 10 sysctl -qw net.netfilter.nf_conntrack_udp_timeout{,_stream}=30
keepalives() { peers_of "$1" persistent-keepalive | grep -vc 'off$' || true; }
sent() { peers_of "$1" transfer | awk '{sum += $3} END {print NR, sum}'; }
found_cluster --pod-encryption wireguard
for n in 7 8; do join_as server $n; done
for n in 9 11; do join_as agent $n --metered; done
run_pods 8 9
sleep 5
for n in 9 11; do equal "peers of h$n, and bytes sent to them" "$(sent $n)" "4 0"; done
run_pods 11
eventually_equal 20 2 keepalives 11
sleep 45  # The router forgets the third server.
heals "the server that gets no keep-alives" 8 11
crash 6
heals "a dead relay" 9 11
sleep 25
change_public_address 10 110
heals "a new address of an idle agent" 9 11
equal "keep-alives without NAT" "$(keepalives 9)" 0
