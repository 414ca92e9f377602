# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: wireguard curl
# Two agents rotate their keys, lose their server, and then their power. The agents 11 and 13 are behind routers that keep ports.
own_hosts 6 7 8 10 11 12 13
for n in 10 12; do NAT=persistent make_site $n $((n + 1)); done
found_cluster --pod-encryption wireguard
for n in 7 8 11 13; do join_as agent $n; done
run_pods 7 8 11 13
eventually 10 reaches 7 8
old=$(published_key 8)
kw annotate node h8 coracle.io/rotate-wireguard-key=1
is_cached() { local key; key=$(published_key 8) && [ "$key" != "$old" ] && grep -rqF "$key" "$WORK/h$1/data" --exclude-dir={images,pods}; }
for n in 7 8; do eventually 5 is_cached $n; done
crash 6
for hosts in 7 '7 8'; do
  for n in $hosts; do crash "$n"; done
  for n in $hosts; do boot "$n"; done
  start_capture 7
  for n in $hosts; do start_agent "$n"; done
  for n in $hosts; do eventually 30 host "$n" pgrep -x httpd; done
  heals "a reboot of $hosts" 8 7
  gets_large_file 7 8
  capture_is_encrypted 7
done

for n in 11 10; do crash $n; done
for n in 10 11; do boot $n; done
NAT=persistent make_site 10 11
start_agent 11
eventually 30 host 11 pgrep -x httpd
heals "a reboot behind NAT" 11 7
heals "two sites that both call" 13 11 &
heals "two sites that both call" 11 13
wait $!

# A damaged key is replaced, once a server can publish the new one.
stop_daemon 8
sed -i 's/"created":./"created":9/' "$WORK/h8/data/wireguard.json"
start_agent 8
eventually 10 grep 'the WireGuard key is damaged' "$WORK/h8/log"
boot 6
start_server 6
eventually 60 reaches 7 8
equal "the key's permissions" "$(stat -c %a "$WORK/h8/data/wireguard.json")" 600
