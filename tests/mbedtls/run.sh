#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# run.sh BUILD MAJOR [CASE...]: the unit tests that use TLS and some kubectl cases, or only the named cases, with one version of
# mbedTLS: 2 is Debian 12's 2.28, 3 is Debian 13's 3.6, and 4 is conda-forge's 4.1.
set -uo pipefail
. "$(dirname "$0")/../lib/runner.sh"
cd "$TOP" || exit 1
[[ ${2:-} = [234] ]] || { echo "usage: $0 BUILD 2|3|4 [CASE...]" >&2; exit 2; }
build=$1 major=$2 variant=mbedtls$2 programs=$1/mbedtls$2
cases=(resumed-sessions-keep-their-identity webhooks-have-many-kinds-of-certificates strangers-are-kept-out
  certificates-are-asked-for-approved-and-issued)
modules=(http pki peer)
[ $# = 2 ] || cases=("${@:3}") modules=()
[ "$major" = 2 ] || export EXPECT_TLS13=1

provide_library() {
  case $major in
    2) grep -q 'MBEDTLS_VERSION_STRING  *"2\.28' /usr/include/mbedtls/version.h ;;
    3) tools/debian_unpack.sh trixie "$(dpkg --print-architecture)" build/mbedtls/native 'libmbedtls-dev!' > /dev/null ;;
    4) [ -e build/mbedtls/4/lib/libtfpsacrypto.so ] ||
      timeout 600 micromamba create -q -y -p "$TOP/build/mbedtls/4" -c conda-forge --no-deps mbedtls=4.1 ;;
  esac
}

if ! provide_library; then
  count_missing "cannot get mbedTLS $major"
elif ! ninja -C "$build" "$variant" > "$programs.log"; then
  cat "$programs.log"
  echo "FAILED: the build with mbedTLS $major"
  count_failed
elif [[ $("$programs/coracle" version -o json) != *"\"mbedtlsVersion\": \"$major."* ]]; then
  echo "FAILED: the program does not run with mbedTLS $major"
  count_failed
else
  for module in "${modules[@]}"; do run_part "$programs/$module.log" env ROOM="$module" tools/unit.sh "$programs"; done
  run_part "$programs/kubectl.log" env WORK_NAME="$variant" tests/kubectl/run.sh "$programs" "${cases[@]}"
  [[ $major = 2 || $# != 2 ]] || run_part "$programs/clients.log" env WORK_NAME="$variant-clients" SYSTEM_MBEDTLS=1 SERVERS=1 AGENTS= \
    tests/cluster/run.sh "$programs" every-tls-client-reaches-every-server
fi
close_report "$variant"
