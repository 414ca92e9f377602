# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# image has: rootfs.squashfs
port_is_open() { (exec 3<> "/dev/tcp/$(address_of 1)/$1"); }

flash 1
mdel -i "$(board boot-partition 1)" ::authorized_keys
power_on 1
await port_is_open 6443
for port in 22 23; do ! port_is_open $port || fail "port $port is open without a key"; done
board cut 1

# As PowerShell writes it.
sed 's/$/\r/' device-1/key.pub | iconv -t UTF-16 | put_boot_file 1 authorized_keys
power_on 1
wait_until_healthy 1
on 1 'coracle kubeconfig' > "$KUBECONFIG"
contains "the Node" "$(k get nodes)" " Ready"
contains "a login without the key" "$(ssh -F none -o BatchMode=yes -o PubkeyAuthentication=no -o StrictHostKeyChecking=no \
  -o UserKnownHostsFile=/dev/null "root@$(address_of 1)" true 2>&1 || true)" "Permission denied (publickey)."

# With a damaged data partition the board can be reached and repaired, and creates no new cluster meanwhile.
board off 1
debugfs -w -R 'clri <2>' "$(data_partition 1)"
debugfs -w -R 'ssv state 2' "$(data_partition 1)"
power_on 1
await console_has "login:"
console_has "is damaged; run e2fsck" || fail "the console does not name the damage"
equal "the data directory" "$(on 1 'ls -A /var/lib/coracle')" ""
