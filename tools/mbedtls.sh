#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# mbedtls.sh [ARCH]: prints the value of CMake's CORACLE_MBEDTLS_PREFIX for this machine, or for a cross build.
# Debian 12's mbedTLS has no TLS 1.3, so the source of Debian 13's is unpacked below build/mbedtls for CMake to compile. $MBEDTLS chooses:
#   auto     that library, unless this machine has mbedTLS 3.6 or later (the default)
#   static   that library in any case
#   system   the system's library
set -euo pipefail
cd "$(dirname "$0")/.."
arch=${1:-} choice=${MBEDTLS:-auto}
root=$PWD/build/mbedtls/source

case $choice in
  auto) [ -n "$arch" ] || ! pkg-config --atleast-version=3.6 mbedtls || exit 0 ;;
  static) ;;
  system) exit 0 ;;
  *) echo "mbedtls: MBEDTLS must be auto, static or system, not '$choice'" >&2; exit 1 ;;
esac

if [ ! -e "$root/DEBIAN/complete" ]; then
  if ! tools/debian_unpack.sh trixie source "$root" mbedtls >&2; then
    echo "mbedtls: cannot download mbedTLS 3.6 from Debian 13; MBEDTLS=system builds without it" >&2
    exit 1
  fi
  # The files have the dates of the package, so ninja would not notice an update.
  find "$root/mbedtls" -type f -exec touch {} +
fi
# A patch applies to the releases whose number begins as its name does.
version=$(sed -n 's/^#define MBEDTLS_VERSION_STRING  *"\(.*\)"/\1/p' "$root/mbedtls/include/mbedtls/build_info.h")
for file in tools/cmake/mbedtls_patches/*.patch; do
  name=${file##*/}
  [[ $version. == "${name%%-*}".* ]] || continue
  apply=(patch --directory "$root/mbedtls" --strip 1 --force --silent --input "$PWD/$file")
  "${apply[@]}" --reverse --dry-run > /dev/null && continue  # It has been applied.
  if ! "${apply[@]}" --dry-run > /dev/null; then
    # Debian may have added the correction of a single release in another form. The tests then show whether it did.
    [ "${name%%-*}" != "$version" ] || continue
    echo "mbedtls: $file does not apply to mbedTLS $version; delete build/mbedtls, or adapt the patch" >&2
    exit 1
  fi
  "${apply[@]}" >&2
done
echo "$root/mbedtls"
