# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Two agents rotate their keys, lose their server, and then their power.
own_hosts 6 7 8
found_cluster --pod-encryption wireguard
for n in 7 8; do join_as agent $n; done
run_pods 7 8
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

# A damaged key is replaced, once a server can publish the new one.
stop_daemon 8
sed -i 's/"created":./"created":9/' "$WORK/h8/data/wireguard.json"
start_agent 8
eventually 10 grep 'the WireGuard key is damaged' "$WORK/h8/log"
boot 6
start_server 6
eventually 60 reaches 7 8
equal "the key's permissions" "$(stat -c %a "$WORK/h8/data/wireguard.json")" 600
