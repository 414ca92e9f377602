# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: wireguard curl
# The server's router gets another public address, which only DNS knows. The agent's firewall admits only replies.
. "$TOP/tests/cluster/port_forward.sh"
own_hosts 6 10 20
make_router 6
ip=$(either ip ip6) moved=$(either 198.51.100.2 2001:db8::2)
host 10 nft "add rule $ip router in iifname wan fib daddr type local udp dport 51820 dnat to $(address 6)
  add rule $ip router in $ip daddr $moved tcp dport 7006 dnat to $(url_host 6):6443"
host 20 nft 'add table inet host; add chain inet host in { type filter hook input priority 0; }; add rule inet host in iifname eth0 ct state new drop'
echo "$PUBLIC site.example" > "$WORK/h20/hosts"
host 20 mount --bind "$WORK/h20/hosts" /etc/hosts
found_cluster --pod-encryption wireguard --node-external-ip "$PUBLIC" --advertise-port 7006 --tls-san "site.example,[2001:db8::7]"
JOIN=site.example:7006 join_as agent 20
run_pods 6 20
eventually 10 reaches 20 6
contains "the certificate" "$(openssl x509 -in "$WORK/h6/data/pki/server.crt" -noout -text)" "IP Address:2001:DB8:0:0:0:0:0:7"
refuses "in brackets" on 6 kubeconfig --server https://2001:db8::7:6443

add_address 10 "$moved" wan
filter 20 "$ip saddr $PUBLIC drop" "$ip daddr $PUBLIC drop"
is_cut_off 20 6
echo "$moved site.example" > "$WORK/h20/hosts"
heals "the relay's new address" 20 6
