#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# run.sh BUILD [CASE...]: the unit tests that use TLS and some kubectl cases, or only the named cases, with Debian 13's
# mbedTLS 3.6. Buildroot and Yocto ship that version; Debian 12 has 2.28, without TLS 1.3.
set -uo pipefail
. "$(dirname "$0")/../lib/runner.sh"
cd "$TOP" || exit 1
build=$1 programs=$1/mbedtls3
cases=(resumed-sessions-keep-their-identity webhooks-have-many-kinds-of-certificates strangers-are-kept-out
  certificates-are-asked-for-approved-and-issued)
modules=(http pki peer)
[ $# = 1 ] || cases=("${@:2}") modules=()

if ! tools/debian_unpack.sh trixie "$(dpkg --print-architecture)" build/mbedtls3-dev 'libmbedtls-dev!'; then
  count_missing "cannot download mbedTLS 3.6 from Debian 13"
elif ! ninja -C "$build" mbedtls3 > "$build/mbedtls3.log"; then
  cat "$build/mbedtls3.log"
  echo "FAILED: the build with mbedTLS 3.6"
  count_failed
elif readelf --dynamic "$programs"/{coracle,http_test,pki_test,peer_test} | grep libmbed; then
  echo "FAILED: a program also uses this machine's mbedTLS"
  count_failed
else
  for module in "${modules[@]}"; do run_part "$programs/$module.log" env ROOM="$module" tools/unit.sh "$programs"; done
  run_part "$programs/kubectl.log" env EXPECT_TLS13=1 WORK_NAME=mbedtls3 tests/kubectl/run.sh "$programs" "${cases[@]}"
fi
close_report mbedtls3
