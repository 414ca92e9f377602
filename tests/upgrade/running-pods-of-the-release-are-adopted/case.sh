# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016
# A Pod that the release started keeps its process and its control group, gets the limits of a Pod, and can be resized and deleted.
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
host 6 "$RELEASED" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data"
released start_server 6
run() {  # run NAME SECONDS
  eventually 20 ks 6 run "$1" --image coracle.local/demo:1 --override-type strategic --overrides '{"spec": {"terminationGracePeriodSeconds": 1,
    "containers": [{"name": "'"$1"'", "resources": {"limits": {"memory": "16Mi"}, "requests": {"cpu": "100m"}}}]}}' -- sleep "$2"
  eventually 20 ks 6 exec "$1" -- true
}
limit() { cat "/sys/fs/cgroup/memory/$1/memory.limit_in_bytes" 2> /dev/null || cat "/sys/fs/cgroup/$1/memory.max"; }  # limit GROUP
run old 4711
pid=$(host 6 pgrep -f '^sleep 4711')
group=$CGROUP_PARENT-h6/pod$(ks 6 get pod old -o 'jsonpath={.metadata.uid}')

stop_daemon 6
start_server 6
eventually 20 is_ready 6
eventually_equal 20 $((16 << 20)) limit "$group"
ks 6 patch pod old --subresource resize -p '{"spec": {"containers": [{"name": "old", "resources": {"limits": {"memory": "24Mi"}}}]}}'
eventually_equal 20 $((24 << 20)) limit "$group/old-0"
eventually_equal 20 $((24 << 20)) limit "$group"
equal "the process" "$(host 6 pgrep -f '^sleep 4711')" "$pid"
ks 6 delete pod old
eventually_equal 20 "" find /sys/fs/cgroup -path "*/$group"
