# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A command ends long before kubectl has read its output, which waits in socket buffers, relays and tunnels.
. "$TOP/tests/cluster/nat.sh"
own_hosts 6 7
make_site 6 7
start_agent 7 --join "$(address 1)" --token "$(new_token agent)"
host 1 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h1/data" --run-dir /run/coracle > /dev/null
eventually 10 ks 1 -n "$NS" get serviceaccount default
for n in 1 7; do web_pod "$n"; done
for n in 1 7; do eventually 30 pod_is_ready "$n"; done

count_slowly() {  # 200 kB a second
  python3 -c '
import sys, time
total = 0
while part := sys.stdin.buffer.read(20000):
    total += len(part)
    time.sleep(0.1)
print(total)'
}
readers=()
for websockets in true false; do
  for server in $SERVERS; do
    for n in 1 7; do
      KUBECTL_REMOTE_COMMAND_WEBSOCKETS=$websockets via "$server" exec "on-h$n" -- head -c 8000000 /dev/zero |
        count_slowly > "$WORK/read-h$n-by-h$server-websockets-$websockets" &
      readers+=($!)
    done
  done
done
wait "${readers[@]}" || true
for file in "$WORK"/read-h*; do equal "${file##*/}" "$(cat "$file")" 8000000; done

crash 7
ks 1 -n "$NS" delete pods --all --force > /dev/null 2>&1
ks 1 delete node h7 > /dev/null
