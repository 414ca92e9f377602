# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: g++
# Each sync of three servers takes 2 s. A whole CA rotation causes no election, and a Pod's DNS always answers. Then one
# server's sync of its address hangs, and its Pod still has DNS.
SERVERS="6 7 8"
own_hosts 6 7 8
g++ -shared -fPIC -o "$WORK/slow_sync.so" "$TOP/tests/field/slow_sync.cc"
sync_takes() { echo "$2" > "$WORK/h$1/delay.new" && mv "$WORK/h$1/delay.new" "$WORK/h$1/delay"; }  # sync_takes N MILLISECONDS
slowly() { SYNC_DELAY=$WORK/h$2/delay LD_PRELOAD=$WORK/slow_sync.so "$@"; }  # slowly start_server N OPTIONS...
term() { cat "$WORK"/h[678]/log | grep -o 'term=[0-9]*' | cut -d= -f2 | sort -n | tail -n 1; }
# shellcheck disable=SC2016
resolves() { host 8 sh -c 'nsenter -t "$(pgrep -f "^sleep 4712")" -n timeout 3 busybox nslookup -type=a kubernetes.default.svc.cluster.local 10.43.0.10'; }

token=slow01.0123456789abcdef
for n in $SERVERS; do sync_takes "$n" 0; done
host 8 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h8/data"
slowly start_server 6 --token $token
for n in 7 8; do slowly start_server $n --join "$(address 6)" --token $token; done
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 60 nodes_ready 6 3
eventually 20 ks 6 run app --image coracle.local/demo:1 --overrides '{"spec": {"nodeName": "h8"}}' --command -- sleep 4712
eventually 30 resolves
all_vote() { [ "$(on 6 member list | grep -c voter)" = 3 ]; }
eventually 30 all_vote
before=$(term)

for n in $SERVERS; do sync_takes "$n" 2000; done
rm -f "$WORK/$CASE.gaps" "$WORK/$CASE.end"
until [ -e "$WORK/$CASE.end" ] || [ ! -e "/proc/$(cat "$WORK/h8/init")" ]; do
  resolves > /dev/null 2>&1 || date >> "$WORK/$CASE.gaps"
  sleep 0.3
done &
asker=$!
on 6 certificate rotate-ca
on 6 certificate rotate-ca --finish
contains "the rotation" "$(on 7 certificate status)" "rotation: complete"
touch "$WORK/$CASE.end"
wait $asker
[ ! -e "$WORK/$CASE.gaps" ] || fail "DNS did not answer at $(cat "$WORK/$CASE.gaps")"
equal "the term" "$(term)" "$before"

# The remembered address is outdated, so the server saves a new one when a link changes.
for n in $SERVERS; do sync_takes "$n" 0; done
eventually 20 on 6 leader transfer h6
stop_daemon 8
echo "eth9 203.0.113.1" > "$WORK/h8/data/node-address"
sync_takes 8 "999999 node-address"
slowly start_server 8
host 8 ip link add name spare type bridge
eventually 30 test -e "$WORK/h8/data/node-address.new"
eventually 10 resolves
sync_takes 8 0
eventually 30 grep "$(address 8)" "$WORK/h8/data/node-address"
