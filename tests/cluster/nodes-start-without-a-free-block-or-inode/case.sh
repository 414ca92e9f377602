# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A Pod has taken every block and inode of a server and of an agent. After a reboot both start, evict it and have room again.
own_hosts 6 7
export KUBECONFIG=$WORK/h6/kubeconfig
clean_up() {
  umount -l "$WORK"/h[67]/data
  drop_own_hosts "$1"
}
trap 'clean_up $?' EXIT
for n in 6 7; do
  crash $n
  mount -t tmpfs -o size=64m,nr_inodes=1500 card "$WORK/h$n/data"
  boot $n
  host $n "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data"
done
create_hog() {
  ks 6 run "hog$1" --image coracle.local/demo:1 --overrides '{"spec": {"nodeName": "h'"$1"'", "volumes": [{"name": "e", "emptyDir": {}}]}}' -- sleep 999
}
fill() {
  local volume i=0
  volume=$(echo "$WORK/h$1"/data/pods/*/volumes/e)
  cat /dev/zero > "$volume/blocks" 2> /dev/null || true
  while : > "$volume/$i"; do i=$((i + 1)); done 2> /dev/null
  equal "free blocks and inodes" "$(stat -f -c '%a %d' "$WORK/h$1/data")" "0 0"
}
has_room() { [ "$(stat -f -c %a "$WORK/h$1/data")" -gt 2000 ] && [ "$(stat -f -c %d "$WORK/h$1/data")" -gt 200 ]; }

start_server 6
eventually 20 is_ready 6
start_agent 7 --join "$(address 6)" --token "$(token_on 6 create)"
eventually 20 nodes_ready 6 2
for n in 6 7; do eventually 20 create_hog $n; done
ks 6 wait --for=condition=Ready pod --all --timeout=60s --request-timeout=60s
stop_daemon 6  # a clean exit leaves no write-ahead log, which needs an inode at the next start
for n in 6 7; do crash $n; fill $n; boot $n; done
contains "status" "$(on 7 status 2>&1 || true)" "without a free block or inode"
start_server 6
start_agent 7
for n in 6 7; do eventually 30 has_room $n; done
eventually_equal 30 "Evicted Evicted" ks 6 get pods -o 'jsonpath={.items[*].status.reason}'
eventually 20 nodes_ready 6 2
