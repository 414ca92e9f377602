# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-x86_64
# needs: /lib/systemd/systemd
# The units under this machine's systemd, which replaces BusyBox init in the image.
. "$TOP/tests/boot/service.sh"
units=overlay/usr/lib/systemd/system

copy_systemd() {
  local programs=(/lib/systemd/systemd{,-shutdown,-journald} /bin/{systemctl,journalctl,mount,umount}) program library
  for program in /lib/systemd/systemd-executor "${programs[@]}"; do
    [ -e "$program" ] || continue
    install -D "$program" "overlay/usr$program"
    # The image has newer versions of the libraries that are left out.
    for library in $(ldd "$program" | grep -o '/[^ ]*' | grep -vE '/(ld-linux|lib(c|m|blkid|cap|seccomp|zstd)\.so)'); do
      install -D "$library" "overlay/usr/lib/${library##*/}"
    done
  done
  mkdir -p $units overlay/etc
  cp /lib/systemd/system/{sysinit,basic,multi-user,local-fs,sockets,shutdown,umount,final,poweroff}.target $units
  cp /lib/systemd/system/systemd-{poweroff.service,journald.service,journald.socket} $units
  ln -s multi-user.target $units/default.target
  : > overlay/etc/machine-id
}

enable_unit() { mkdir -p "$units/$1.wants" && ln -s "../$2" "$units/$1.wants"; }  # enable_unit TARGET UNIT

add_board_scripts() {
  printf '%s\n' '#!/bin/sh' /usr/lib/board/{mount,hostname}.sh '/etc/init.d/S40network start' \
    'exec /usr/lib/systemd/systemd --show-status=yes' > overlay/usr/bin/init
  chmod +x overlay/usr/bin/init
  printf '%s\n' '[Service]' 'ExecStart=/usr/lib/board/remote_shell.sh' > $units/remote-shell.service
  enable_unit multi-user.target remote-shell.service
  enable_unit sysinit.target systemd-journald.service
}

copy_systemd
add_board_scripts
cp "$TOP"/rootfs-overlay/usr/lib/systemd/system/*.service $units
enable_unit multi-user.target coracle.service
OVERLAY=$PWD/overlay build_image qemu-x86_64
board flash 1 qemu-x86_64
power_on 1 --memory 192
start_node_with_pod
equal "the units" "$(on 1 'systemctl is-active coracle coracle-pods | xargs')" "active active"
check_oom_scores
check_restarts 'systemctl restart coracle'
contains "the journal" "$(on 1 'journalctl -u coracle')" "Watchdog timeout"

on 1 '(sleep 1; systemctl start --no-block poweroff.target) &'
await test ! -e device-1/qemu.pid
check_shutdown
console=$(cat device-1/console.log)
contains "the console" "$console" "Unmounted"
for text in "Failed to start" "Failed unmounting" "Waiting for process"; do lacks "the console" "$console" "$text"; done
