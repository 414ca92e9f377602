# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=dash
# Sourced in each container: prints what it sees, one fact a line. pods.yaml uses the functions for more.

try() { if (eval "$1") > /dev/null 2>&1; then echo "may $1"; else echo "may not $1"; fi; }
show() { for file; do sed "s|^|file $file: |" "$file" 2> /dev/null || echo "file $file is unreadable"; done; }
modes() { stat -L -c 'mode %n %A %u:%g' "$@" 2>&1; }
tree() { find -L "$@" -name '..*' -prune -o -exec stat -L -c 'mode %n %A %u:%g' {} +; }
calls() { /look/refused-calls | sed 's/^/refused call /'; /look/32-bit; echo "a 32-bit program ends with $?"; }
cgroup() {
  (
    cd /sys/fs/cgroup || exit
    grep -sH . cpu/cpu.shares cpu/cpu.cfs_quota_us cpu/cpu.cfs_period_us memory/memory.limit_in_bytes memory/memory.memsw.limit_in_bytes \
      pids/pids.max devices/devices.list cpu.weight cpu.max memory.max memory.swap.max memory.oom.group pids.max | sed 's/^/cgroup /'
  )
}

look() {
  grep -E '^(Uid|Gid|Groups|Cap...|NoNewPrivs|Seccomp|Umask|SigIgn|SigBlk):' /proc/$$/status | sed 's/^/process /'
  echo "process is first: $(($$ == 1))"
  echo "process directory $PWD"
  echo "process oom_score_adj $(cat /proc/$$/oom_score_adj)"
  for stream in 0 1 2; do echo "process stream $stream $(stat -L -c '%F %u' /proc/$$/fd/$stream)"; done
  try 'echo > /dev/stderr'
  sed 's/^/limit /' /proc/$$/limits
  tr '\0' '\n' < /proc/$$/environ | sed 's/^/env /'
  echo "hostname $(hostname), domain $(cat /proc/sys/kernel/domainname)"
  show /etc/hostname
  # The kubelet truncates and rewrites this file whenever it creates a container of the Pod.
  for _ in 1 2 3 4 5; do show /etc/hosts | grep . && break; sleep 1; done
  show /etc/resolv.conf
  # The target, its flags and its kind of propagation, and the size of a tmpfs below /dev or in /ram.
  awk '{ peers = ""; for (i = 7; $i != "-"; i++) { sub(/:.*/, "", $i); peers = peers " " $i }
         size = $5 ~ /^\/(dev|dev\/shm|ram.*)$/ && match($NF, /size=[0-9]+k/) ? " " substr($NF, RSTART, RLENGTH) : ""
         print "mount", $5, $6 peers size }' /proc/$$/mountinfo
  modes / /dev/* /etc/hosts /etc/hostname /etc/resolv.conf
  tree /var/run/secrets/kubernetes.io/serviceaccount 2> /dev/null
  cgroup
  (cd /proc/sys && grep -sH . net/ipv4/ip_forward net/ipv4/ping_group_range net/ipv4/ip_unprivileged_port_start | sed 's/^/sysctl /')
  for namespace in net ipc uts pid cgroup user; do echo "namespace $(readlink /proc/$$/ns/$namespace)"; done
}
