# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016
# boards: qemu-x86_64
# packages: apparmor!
# What needs a kernel of its own: NFS, AppArmor, 32-bit system calls, cgroup v2, and the node's options. The board is its own NFS
# server, with version 4 only; the script below fills the kernel's export tables in place of rpc.mountd.
install -D "$TOP/build/debian/boot-tests/sbin/apparmor_parser" overlay/usr/bin/apparmor_parser
mkdir -p overlay/opt
cat > overlay/opt/export.sh << 'END'
mkdir -p /var/lib/export/share /var/lib/nfs/v4recovery && chmod 777 /var/lib/export/share && echo old > /var/lib/export/share/file
modprobe nfsd && mount -t nfsd nfsd /proc/fs/nfsd && cd /proc/net/rpc || exit
echo 'nfsd 127.0.0.1 2147483647 local' > auth.unix.ip/channel
echo 'local /var/lib/export 2147483647 9218 65534 65534 0' > nfsd.export/channel
printf '%s\n' 'local 1 \x00000000 2147483647 /var/lib/export' > nfsd.fh/channel
cd /proc/fs/nfsd && echo '-3 +4' > versions && echo 'tcp 2049' > portlist && echo 1 > threads && echo Y > v4_end_grace
END
echo 'profile no-tmp flags=(attach_disconnected) { file, capability, network, signal, deny /tmp/** w, }' > overlay/opt/no-tmp
# An i386 program that exits with the error number of unshare(CLONE_NEWUSER).
printf '%s\n' '.globl _start' '_start: mov $310, %eax; mov $0x10000000, %ebx; int $0x80; neg %eax; mov %eax, %ebx; mov $1, %eax; int $0x80' |
  as --32 -o unshare32.o
ld -m elf_i386 -o overlay/opt/unshare32 unshare32.o

OVERLAY=$PWD/overlay MODULES="nfsv3 nfsv4 nfsd" build_image qemu-x86_64
board flash 1 qemu-x86_64
printf '%s\n' 'system-reserved: cpu=100m,memory=64Mi' 'allowed-unsafe-sysctls: net.core.somaxconn,kernel.msg*' > coracle.yaml
board provision 1 coracle.yaml
power_on 1 --memory 256
wait_until_healthy 1
use_server 1
on 1 'sh /opt/export.sh && apparmor_parser -qrK /opt/no-tmp'

k create -f "$TOP/tests/boot/$CASE/pods.yaml"
await prints "Running Running" k get pods inline claimed -o 'jsonpath={.items[*].status.phase}'
inside() { k exec "$1" -c "${3:-main}" -- sh -c "$2"; }  # inside POD SCRIPT [CONTAINER]
warned() { [[ $(k get events --field-selector "involvedObject.name=$1" -o 'jsonpath={range .items[*]}{.reason} {.message}{end}') == *"$2"* ]]; }

equal "an NFS volume" "$(inside inline 'cat /share/file /file; echo new > /sub/new; stat -fc %T /share' | xargs)" "old old nfs"
equal "a subPath, on the server" "$(on 1 'cat /var/lib/export/share/made/here/new')" new
options=$(inside claimed 'grep " /share " /proc/mounts')
for option in " ro," vers=4.2 rsize=8192; do contains "the options of a PersistentVolume" "$options" "$option"; done
equal "NFS mounts of the node" "$(on 1 'grep -c " nfs4 " /proc/mounts || true')" 0

equal "the default profile" "$(inside inline 'cat /proc/1/attr/current /proc/self/attr/current' | sort -u)" "coracle-default (enforce)"
refuses "denied" inside inline 'mount -t tmpfs none /tmp'
refuses "denied" inside claimed 'touch /tmp/file'
equal "i386 without and with seccomp" "$(inside inline '/unshare32; echo $?') $(inside claimed '/unshare32; echo $?')" "0 1"

equal "allowed sysctls" "$(inside inline 'cat /proc/sys/net/core/somaxconn /proc/sys/kernel/msgmax' | xargs)" "77 4000"
total=$(on 1 'awk "/MemTotal/ {print \$2}" /proc/meminfo')
equal "allocatable" "$(k get nodes -o 'jsonpath={..allocatable.cpu} {..allocatable.memory}')" "900m $((total - 65536))Ki"
equal "the limit of all Pods" "$(on 1 'cat /sys/fs/cgroup/coracle/memory.max')" $(((total - 65536) * 1024))
equal "spec.resources" "$(inside inline 'cat /sys/fs/cgroup/memory.max')" $((24 << 20))
contains "the init script shares /" "$(on 1 'awk "\$5 == \"/\"" /proc/self/mountinfo')" shared:

k create -f "$TOP/tests/boot/$CASE/refused.yaml"
await prints SysctlForbidden k get pod forbidden -o 'jsonpath={.status.reason}'
await warned mapped "hostUsers: false needs"  # Linux 6.1 has no ID-mapped mounts of tmpfs and squashfs
await warned unexported "FailedMount MountVolume.SetUp failed: mount nfs 127.0.0.1:/none"
k delete pod unexported --wait=false

# A server that is gone blocks neither the daemon nor the deletion of a Pod, which removes nothing from the export.
k delete pod claimed --timeout="${PATIENCE}s"
on 1 'echo 0 > /proc/fs/nfsd/threads'
k delete pod inline --timeout="${PATIENCE}s"
wait_until_healthy 1
equal "the export" "$(on 1 'cat /var/lib/export/share/file /var/lib/export/share/made/here/new' | xargs)" "old new"
