#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# package.sh BUILD [ARCH]: `make package`. Makes a .deb of a finished build in $PACKAGE_DIR (build/packages) and prints its path.
# ARCH is the architecture of a build by tools/cross.sh. PACKAGE_VERSION and PACKAGE_MAINTAINER replace the defaults, which come
# from the last commit. One build always gives the same bytes.
set -euo pipefail
umask 022
cd "$(dirname "$0")/.."
build=$1 cross=${2:-} out=${PACKAGE_DIR:-build/packages}
arch=${cross:-$(dpkg --print-architecture)}
runner=() strip=strip search=()
if [ -n "$cross" ]; then
  runner=(tools/cross.sh "$cross" --run)
  strip=$(dpkg-architecture -a "$cross" -q DEB_HOST_GNU_TYPE 2> /dev/null)-strip
  search=("-S$PWD/build/$cross.sysroot")
fi

last_commit() { git --git-dir=.git log -1 --format="$1" 2> /dev/null; }
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(last_commit %ct || stat -c %Y CMakeLists.txt)}
maintainer=${PACKAGE_MAINTAINER:-$(last_commit '%an <%ae>' || echo 'Coracle maintainers <root@localhost>')}
# The date makes the package of a later commit an upgrade.
version=$("${runner[@]}" "$build/coracle" version | cut -d' ' -f2)+git$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d.%H%M%S)
version=${PACKAGE_VERSION:-$version}
dpkg --validate-version "$version"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/debian/coracle doc=$work/debian/coracle/usr/share/doc/coracle

stage_files() {
  DESTDIR=$root PREFIX=/usr tools/install.sh "$build" "${runner[@]}" > /dev/null
  "$strip" --remove-section=.comment --remove-section=.note "$root"/usr/bin/coracle{,-shim}
  rm "$doc/LICENSE"  # Debian keeps one copy, in /usr/share/common-licenses
  install -m 644 tools/packaging/debian/copyright "$doc"
  install -D -m 644 tools/packaging/debian/lintian-overrides "$root/usr/share/lintian/overrides/coracle"
  printf 'coracle (%s) unstable; urgency=medium\n\n  * Build of commit %s.\n\n -- %s  %s\n' \
    "$version" "$(last_commit %h || echo unknown)" "$maintainer" "$(date -u -R -d "@$SOURCE_DATE_EPOCH")" > "$doc/changelog"
  gzip -9n "$doc/changelog" "$root"/usr/share/man/man1/*
}

# Prints the packages of the shared libraries that the daemon links, each with the oldest version that has the symbols it uses.
library_dependencies() {
  printf 'Source: coracle\n\nPackage: coracle\nArchitecture: any\n' > "$work/debian/control"
  (cd "$work" && DEB_HOST_ARCH=$arch dpkg-shlibdeps -O --warnings=1 "${search[@]}" "$root/usr/bin/coracle") | sed -n 's/^shlibs:Depends=//p'
}

# Prints the field by which Debian's tools find the packages that a security update of mbedTLS makes obsolete.
static_libraries() {
  local prefix
  prefix=$(sed -n 's/^CORACLE_MBEDTLS_PREFIX:[A-Z]*=//p' "$build/CMakeCache.txt")
  [ ! -e "$prefix/../DEBIAN/packages" ] || echo "Built-Using: mbedtls (= $(cut -f2 "$prefix/../DEBIAN/packages"))"
}

write_control_files() {
  local size libraries control
  size=$(du -sk --apparent-size "$root" | cut -f1)
  mkdir "$root/DEBIAN"
  libraries=$(library_dependencies)
  control=$(grep -v '^#' tools/packaging/debian/control)
  control=${control/@VERSION@/"$version"} control=${control/@ARCH@/"$arch"} control=${control/@MAINTAINER@/"$maintainer"}
  control=${control/@SIZE@/"$size"} control=${control/@LIBRARIES@/"$libraries"}
  { echo "$control"; static_libraries; } > "$root/DEBIAN/control"
  for script in postinst prerm postrm; do install -m 755 "tools/packaging/debian/$script.sh" "$root/DEBIAN/$script"; done
  (cd "$root" && find etc -type f -printf '/%p\n' | sort > DEBIAN/conffiles && find usr -type f | sort | xargs md5sum > DEBIAN/md5sums)
}

stage_files
write_control_files
mkdir -p "$out"
package=$out/coracle_${version#*:}_$arch.deb
rm -f "$out"/coracle_*_"$arch".deb  # so that a wildcard names one package
dpkg-deb --root-owner-group -Zxz --build "$root" "$package" > /dev/null
echo "$package"
