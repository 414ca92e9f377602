# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The kernel is the judge: control groups, capabilities, seccomp and mount propagation.
pod() {  # pod NAME CONTAINER_FIELDS [POD_FIELDS]
  kn create -f - << END
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec: {terminationGracePeriodSeconds: 0, ${3:+$3,} containers: [{name: main, image: "coracle.local/demo:1", command: [sleep, "9999"], $2}]}
END
}
inside() { kn exec "$1" -- sh -c "$2"; }  # inside POD SCRIPT
waiting() { kn get pod "$1" -o 'jsonpath={.status.containerStatuses[0].state.waiting.message}'; }
waits_for() { [[ $(waiting "$1") == *"$2"* ]]; }

media=$WORK/$NS-media
mkdir -p "$media" "$media-private" "$WORK/data/seccomp/team"
mount -t tmpfs -o nosuid,noexec media "$media"
trap 'umount -R "$media"' EXIT
mount --make-shared "$media"
mkdir "$media/stick" "$media/from-pod" "$media/real"
ln -s real "$media/link"
echo linked > "$media/real/file"
echo '{"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]}' \
  > "$WORK/data/seccomp/team/no-mkdir.json"
volume="volumes: [{name: media, hostPath: {path: $media}}, {name: absent, configMap: {name: absent, optional: true}}]"

pod idle 'securityContext: {capabilities: {drop: [all], add: [net_admin]}, runAsUser: 0, runAsGroup: 7, readOnlyRootFilesystem: true},
  volumeMounts: [{name: media, mountPath: /media, mountPropagation: HostToContainer}, {name: media, mountPath: /sub, subPath: link/file},
    {name: absent, mountPath: /absent, subPath: key}]' "$volume"
pod busy 'resources: {requests: {cpu: 250m}, limits: {memory: 32Mi}}, volumeMounts: [{name: ram, mountPath: /ram}]' \
  'securityContext: {seccompProfile: {type: RuntimeDefault}, sysctls: [{name: net/ipv4/tcp_fin_timeout, value: "7"}]},
  volumes: [{name: ram, emptyDir: {medium: Memory}}]'
pod admin 'resources: {limits: {cpu: 500m, memory: 16Mi}}, securityContext: {capabilities: {add: [SYS_ADMIN]}}' \
  'securityContext: {seccompProfile: {type: RuntimeDefault}}'
pod mounter 'securityContext: {privileged: true}, volumeMounts: [{name: media, mountPath: /media, mountPropagation: Bidirectional}]' "$volume"
pod profiled 'securityContext: {seccompProfile: {type: Localhost, localhostProfile: team/no-mkdir.json}},
  volumeMounts: [{name: private, mountPath: /private, mountPropagation: HostToContainer}]' "volumes: [{name: private, hostPath: {path: $media-private}}]"
pod unprofiled 'securityContext: {seccompProfile: {type: Localhost, localhostProfile: missing.json}}'
kn wait --for=condition=Ready pod/{idle,busy,admin,mounter,profiled} --timeout=120s

# value GROUP V1_FILE V2_FILE
value() { cat "/sys/fs/cgroup/${2%%.*}/$CGROUP_PARENT/$1/$2" 2> /dev/null || cat "/sys/fs/cgroup/$CGROUP_PARENT/$1/$3"; }
group_of() { echo "pod$(kn get pod "$1" -o 'jsonpath={.metadata.uid}')"; }
by_version() { if [ -e /sys/fs/cgroup/cgroup.controllers ]; then echo "$2"; else echo "$1"; fi; }
equal "BestEffort Pods together" "$(value besteffort cpu.shares cpu.weight)" "$(by_version 2 1)"
equal "a Burstable Pod" "$(value "burstable/$(group_of busy)" cpu.shares cpu.weight)" "$(by_version 256 10)"
[ "$(value burstable cpu.shares cpu.weight)" -ge "$(by_version 256 10)" ] || fail "Burstable Pods together have less than one of them"
equal "a Guaranteed Pod" "$(value "$(group_of admin)" cpu.cfs_quota_us cpu.max)" "$(by_version 50000 '50000 100000')"
equal "the memory of a Pod" "$(value "burstable/$(group_of busy)" memory.limit_in_bytes memory.max)" $((32 << 20))
contains "a volume in memory" "$(inside busy 'grep /ram /proc/mounts')" size=32768k
all_pods=$(value . memory.limit_in_bytes memory.max)
[ $((all_pods + (16 << 20))) -le $(($(awk '/^MemTotal/ {print $2}' /proc/meminfo) * 1024)) ] || fail "no memory is reserved: $all_pods"

contains "capabilities in lower case" "$(inside idle 'grep CapBnd /proc/self/status')" 0000000000001000
equal "the primary group" "$(inside idle 'grep Groups /proc/self/status' | xargs)" "Groups: 7"
equal "a masked file" "$(inside idle 'wc -c < /proc/interrupts')" 0
equal "a subPath through a link" "$(inside idle 'cat /sub')" linked
equal "a subPath of an absent ConfigMap" "$(inside idle 'stat -c %F /absent')" directory
for target in /media /sub; do contains "the node's options of $target" "$(inside idle "grep ' $target ' /proc/mounts")" nosuid,noexec; done
contains "/dev/shm" "$(inside idle 'grep " /dev/shm " /proc/mounts')" nosuid,nodev,noexec
refuses "Read-only" inside idle 'echo >> /etc/resolv.conf'
equal "the mode of a volume in memory" "$(inside busy 'stat -c %a /ram')" 1777
equal "a sysctl with slashes" "$(inside busy 'cat /proc/sys/net/ipv4/tcp_fin_timeout')" 7

refuses "not permitted" inside busy 'unshare -U true'
inside admin 'unshare -u true && mkdir /mounted && mount -t tmpfs none /mounted'
refuses "not permitted" inside profiled 'mkdir /new'
eventually 10 waits_for unprofiled 'cannot load seccomp profile "missing.json"'

mount -t tmpfs stick "$media/stick"
echo plugged > "$media/stick/file"
equal "a later mount of the node" "$(inside idle 'cat /media/stick/file')" plugged
inside mounter 'mount -t tmpfs none /media/from-pod && echo mounted > /media/from-pod/file'
equal "a mount of a Pod, on the node" "$(cat "$media/from-pod/file")" mounted
equal "and in another Pod" "$(inside idle 'cat /media/from-pod/file')" mounted
warned() { kn get events --field-selector reason=MountPropagation -o 'jsonpath={.items[*].involvedObject.name}'; }
eventually_equal 10 profiled warned
kn delete pods --all
equal "the node's mount outlives the Pods" "$(cat "$media/stick/file")" plugged
