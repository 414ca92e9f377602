# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
dpkg-deb -R "$PACKAGE" "$WORK/root"
equal "architecture" "$(dpkg-deb -f "$PACKAGE" Architecture)" "$(dpkg --print-architecture)"
equal "conffiles" "$(xargs < "$WORK/root/DEBIAN/conffiles")" "/etc/coracle/config.yaml /etc/default/coracle"

depends=" $(dpkg-deb -f "$PACKAGE" Depends | tr , ' ') "
libraries=$(readelf -d "$WORK/root/usr/bin/coracle" | sed -n 's/.*NEEDED.*\[\(.*\)\]/\1/p')
contains "linked libraries" "$libraries" libsqlite3
for library in $libraries; do
  owner=$(dpkg-query -S "*/lib/$(dpkg-architecture -q DEB_HOST_MULTIARCH)/$library")
  contains "Depends, for $library" "$depends" " ${owner%%:*} "
done
contains "Depends" "$depends" " crun "
if [ "${MBEDTLS:-}" != system ]; then
  finding=$("$WORK/root/usr/bin/coracle" check --disable-agent --data-dir "$WORK" | grep "^TLS 1.3" || true)
  contains "TLS 1.3" "$finding" " ok "
fi
[[ $libraries = *libmbedtls* ]] || contains Built-Using "$(dpkg-deb -f "$PACKAGE" Built-Using)" "mbedtls (= 3.6."

for binary in "$WORK"/root/usr/bin/coracle{,-shim}; do
  sections=$(readelf -S "$binary")
  lacks "sections of $binary" "$sections" .symtab
  lacks "sections of $binary" "$sections" .debug
done
assert_no_build_path "$BUILD_DIR" "$WORK"/root/usr/bin/*
