#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# debian_unpack.sh SUITE ARCH DIRECTORY PACKAGE...
# Unpacks Debian packages of any release and architecture, with all that they depend on, into DIRECTORY. Nothing is installed.
# A PACKAGE that ends in `!` comes without its dependencies, and `linux-image-FLAVOUR!` stands for the current kernel.
# With `source` as ARCH, each PACKAGE is a source package, and is unpacked into DIRECTORY/PACKAGE with Debian's patches.
# Does nothing if DIRECTORY already holds these packages. DIRECTORY/DEBIAN/packages lists their versions.
set -euo pipefail
suite=$1 arch=$2 into=$(realpath -m "$3")
shift 3
request="$suite $arch $*"
state=$(realpath "$(dirname "$0")/..")/build/debian/$suite-$arch
mkdir -p "$state"/{lists,cache/archives}/partial
exec 9> "$state/lock"
flock 9
[ "$(cat "$into/DEBIAN/complete" 2> /dev/null)" != "$request" ] || exit 0

# The mirrors from which this machine takes its own release, and that release's security updates.
write_sources() {
  local own type=deb
  [ "$arch" != source ] || type=deb-src
  own=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
  # shellcheck disable=SC2016
  apt-get indextargets --no-release-info --format '$(RELEASE) $(REPO_URI)' | awk -v own="$own" -v suite="$suite" -v type=$type '
    { sub(/^(old)*stable/, own, $1) }
    ($1 == own || $1 == own "-security") && !seen[$1]++ {
      print type " [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]", $2, suite substr($1, length(own) + 1), "main"
    }' > "$state/sources.list"
  [ -s "$state/sources.list" ] || { echo "apt has no Debian mirror for $own"; return 1; }
}

# apt checks all signatures as usual, but keeps its lists apart from the machine's and runs none of the machine's hooks.
write_configuration() {
  local arch=${arch/#source/$(dpkg --print-architecture)}
  printf '#clear %s;\n' APT::Update::{Pre-Invoke,Post-Invoke,Post-Invoke-Success} APT::Architectures
  cat << END
APT { Architecture "$arch"; Architectures { "$arch"; }; Install-Recommends "false"; Default-Release ""; Sandbox::User "$(id -un)"; }
Acquire { Languages "none"; GzipIndexes "false"; Retries "3"; }
Dir { State::lists "$state/lists"; State::status "/dev/null"; Etc::sourcelist "$state/sources.list"; Etc::sourceparts "-"; }
Dir { Cache "$state/cache"; Cache::pkgcache "pkgcache.bin"; Cache::srcpkgcache ""; }
Debug::NoLocking "true";
END
}

download() {  # download PACKAGE...
  local package closure=() alone=() apt=(apt-get -q -c "$state/apt.conf")
  "${apt[@]}" update --error-on=any
  for package; do
    case $package in
      linux-image-*!) alone+=("$(apt-cache -c "$state/apt.conf" depends "${package%!}" | awk '/Depends: linux-image/ {print $2; exit}')") ;;
      *!) alone+=("${package%!}") ;;
      *) closure+=("$package") ;;
    esac
  done
  rm -f "$state"/cache/archives/*.deb
  [ ${#closure[@]} = 0 ] || "${apt[@]}" install -y --download-only "${closure[@]}"
  [ ${#alone[@]} = 0 ] || (cd "$state/cache/archives" && "${apt[@]}" download "${alone[@]}")
}

unpack() {
  local package list link
  rm -rf "$into"
  mkdir -p "$into/DEBIAN"
  for package in "$state"/cache/archives/*.deb; do
    dpkg-deb -x "$package" "$into"
    dpkg-deb --show "$package" >> "$into/DEBIAN/packages"
    for list in symbols shlibs; do  # dpkg-shlibdeps derives a package's dependencies from these
      dpkg-deb --info "$package" $list >> "$into/DEBIAN/$list" 2> /dev/null || true
    done
    rm "$package"
  done
  [ -e "$into/lib" ] || ln -s usr/lib "$into/lib"
  # An absolute link points out of the directory, and a linker would silently take the static library instead.
  find "$into" -type l -lname '/*' | while read -r link; do ln -sfnr "$into$(readlink "$link")" "$link"; done
}

unpack_source_packages() {  # unpack_source_packages PACKAGE...
  local package
  apt-get -q -c "$state/apt.conf" update --error-on=any
  rm -rf "$into"
  mkdir -p "$into/DEBIAN/archives"
  (cd "$into/DEBIAN/archives" && apt-get -q -c "$state/apt.conf" source --download-only --only-source "$@")
  for package; do
    dpkg-source --no-copy -x "$into/DEBIAN/archives/$package"_*.dsc "$into/$package"
    printf '%s\t%s\n' "$package" "$(dpkg-parsechangelog -l "$into/$package/debian/changelog" -S Version)" >> "$into/DEBIAN/packages"
  done
  rm -r "$into/DEBIAN/archives"
}

echo "unpacking from Debian $suite for $arch: ${*%!}"
exec 3>&2 > "$state/log" 2>&1
trap '[ $? = 0 ] || tail -n 20 "$state/log" >&3' EXIT
write_sources
write_configuration > "$state/apt.conf"
if [ "$arch" = source ]; then
  unpack_source_packages "$@"
else
  download "$@"
  unpack
fi
echo "$request" > "$into/DEBIAN/complete"
