# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: busybox openssl iconv
# The boards' script takes a hash as editors save it, and leaves root locked if the file has anything else.
own_hosts 6
password_after() {  # password_after < FILE
  # shellcheck disable=SC2016
  host 6 unshare -m sh -ec 'mkdir -p /run/etc; mount -t tmpfs tmpfs /boot; cat > /boot/root_password_hash.txt
    echo "root:*:::::::" > /run/etc/shadow; mount --bind /run/etc/shadow /etc/shadow
    busybox sh "$0" start 2>&1 || true; cut -d: -f2 /etc/shadow' "$TOP/board-configs/common/services/etc/init.d/S08root-password"
}
hash=$(openssl passwd -6 secret)
for encoding in UTF-8 UTF-16; do
  equal "the password from $encoding" "$(printf '%s\r\n' "$hash" | iconv -t $encoding | password_after)" "$hash"
done
equal "the password from an empty file" "$(password_after < /dev/null)" '*'
said=$(password_after <<< 'secret|e')
contains "the message" "$said" "openssl passwd -6"
equal "the password from plain text" "${said##*$'\n'}" '*'
