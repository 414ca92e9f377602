# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the cases that take one board from its first boot to a shutdown with running Pods.

check_system() {
  equal "name" "$(k get nodes -o name)" "node/$(node_name 1)"
  equal "label from the kernel command line" "$(k get nodes -l site=roof -o name)" "node/$(node_name 1)"
  equal "architecture" "$(k get nodes -o 'jsonpath={.items[0].status.nodeInfo.architecture}')" "$1"
  equal "year" "$(on 1 'date +%Y')" 1970
  equal "root" "$(on 1 "awk '\$2 == \"/\" {print \$3, substr(\$4, 1, 2)}' /proc/mounts")" "squashfs ro"
  equal "cgroup file systems" "$(on 1 "awk '\$3 ~ /cgroup/ {print \$3}' /proc/mounts")" cgroup2
  contains "the images" "$(on 1 'coracle image ls')" firmware
}

# The client has limits, and records on the data partition how it is stopped.
start_client() {
  k apply -f - << 'END'
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  terminationGracePeriodSeconds: 600
  containers:
  - name: main
    image: coracle.local/demo:1
    command: [sh, -c, 'trap "sleep 2; echo TERM >> /record/events; exit" TERM; : > /record/started; /bin/sleep 9999 & wait']
    lifecycle: {preStop: {exec: {command: [sh, -c, 'echo preStop >> /record/events']}}}
    resources: {limits: {cpu: 900m, memory: 12Mi}, requests: {cpu: 10m}}
    volumeMounts: [{name: record, mountPath: /record}]
  volumes: [{name: record, hostPath: {path: /var/lib/record, type: DirectoryOrCreate}}]
END
}

check_limits() {
  # shellcheck disable=SC2016
  local script='process=$(grep -la "^/bin/sleep" /proc/[0-9]*/cmdline 2> /dev/null)
    cd "/sys/fs/cgroup$(cut -d: -f3 "${process%/*}/cgroup")" && cat memory.max cpu.max | xargs'
  equal "the kernel's limits" "$(on 1 "$script")" "12582912 90000 100000"
  equal "the container's own view" "$(k exec client -- cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.oom.group | xargs)" "12582912 1"
  equal "the Pod's limit" "$(on 1 'cat /sys/fs/cgroup/coracle/burstable/pod*/memory.max | grep -cx 12582912')" 1
  [ "$(on 1 'cat /sys/fs/cgroup/coracle/memory.max')" != max ] || fail "no memory is reserved"
  k run hungry --image coracle.local/demo:1 --restart Never \
    --overrides '{"spec": {"containers": [{"name": "hungry", "image": "coracle.local/demo:1", "resources": {"limits": {"memory": "6Mi"}},
      "command": ["dd", "if=/dev/zero", "of=/dev/null", "bs=16M", "count=1"]}]}}'
  k wait --for=jsonpath='{.status.phase}'=Failed pod/hungry --timeout="${PATIENCE}s"
  equal "a Pod over its limit" "$(k get pod hungry -o 'jsonpath={.status.containerStatuses[0].state.terminated.reason}')" OOMKilled
}

daemon_memory() { on 1 "grep $1 /proc/\$(cat /run/coracle/coracle.pid)/status" | awk '{print $2}'; }  # daemon_memory FIELD: in KiB
emulator_ms() { awk -v hz="$(getconf CLK_TCK)" '{print int(($14 + $15) * 1000 / hz)}' "/proc/$(cat device-1/qemu.pid)/stat"; }

# Prints the emulator's CPU time from the start of the daemon to that of the client's container. MEASURE_START=1 asks for it.
measure_start() {
  local before
  on 1 '/etc/init.d/S60coracle stop && rm /var/lib/record/* && mkfifo /var/lib/record/started' >&2  # polling would be counted
  before=$(emulator_ms)
  on 1 '/etc/init.d/S60coracle start > /dev/null & cat /var/lib/record/started' >&2
  echo $(($(emulator_ms) - before))
  k wait --for=condition=Ready pod/client --timeout="${PATIENCE}s" >&2
  wait_until_healthy 1 >&2
}

check_shutdown() {  # $VAR_LIB is the directory of the data partition that is mounted at /var/lib
  board off 1
  lacks "the data partition's features" "$(dumpe2fs -h "$(data_partition 1)" | grep 'Filesystem features')" needs_recovery
  e2fsck -f -n "$(data_partition 1)"
  equal "what the Pod saw" "$(debugfs -R "cat ${VAR_LIB:-}/record/events" "$(data_partition 1)" | xargs)" "preStop TERM"
}

run_single_board() {  # run_single_board BOARD ARCHITECTURE
  local rss anonymous figures
  build_image "$1"
  [ "$(stat -c %s "$1/disk.img")" -le $((48 << 20)) ] || fail "the image is larger than 48 MiB"
  board flash 1 "$1"
  power_on 1 --append coracle.node-label=site=roof
  wait_until_healthy 1
  use_server 1
  check_system "$2"
  start_client
  deploy_demo
  k wait --for=condition=Ready pod/client --timeout="${PATIENCE}s"
  await prints "Hello from Coracle." k exec client -- wget -q -O - http://demo.default.svc.cluster.local
  k describe nodes,deployments,services,pods > /dev/null
  k logs client > /dev/null
  rss=$(daemon_memory VmRSS) anonymous=$(daemon_memory RssAnon)
  figures="RSS $rss KiB with three Pods, $anonymous anonymous"
  [ "$rss" -le "$(budget_of node.rss)" ] || fail "over the budget: $figures"
  [ "$anonymous" -le "$(budget_of node.rss.anonymous)" ] || fail "over the budget: $figures"
  check_limits
  [ -z "${MEASURE_START:-}" ] || figures+="; first Pod after $(measure_start) ms of CPU"
  check_shutdown
  echo "summary: $figures"
}
