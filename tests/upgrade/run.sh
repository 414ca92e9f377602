#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The suite `upgrade`: runs this build beside each release, or beside the commit $RELEASE. Usage: run.sh BUILD [fixture | CASE...]
# With `fixture` it writes the fixture of `make test` that $FIXTURE_NAME names instead. $RELEASED names a ready binary of the release,
# with its coracle-shim beside it; otherwise that commit is built from git, below build/.
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
if [ $# = 1 ] && [ -z "${RELEASE:-}${RELEASED:-}" ]; then
  for release in 22a0b3ce eb61e35f 50f4532; do
    RELEASE=$release WORK_NAME=upgrade-$release run_part "$TOP/build/upgrade-$release.log" "$0" "$1"
  done
  close_report upgrade
  exit
fi
[ "$(id -u)" != 0 ] || RELEASED=$("$TOP/tools/released.sh")
export RELEASED
# Only the previous release runs beside this one. The two commits of 0.1.0 are refused, but what they have stored must open.
case ${RELEASE:-22a0b3ce} in
  50f4532) names=(nodes-of-the-first-release-are-refused a-long-name-of-the-release-stays-usable running-pods-of-the-release-are-adopted) ;;
  eb61e35f) names=(nodes-of-the-first-release-are-refused an-upgrade-adopts-settings-and-repairs-ranges) ;;
  *) names=(a-live-cluster-is-upgraded one-server-is-rolled-back one-of-three-is-rolled-back running-pods-pass-between-releases) ;;
esac
[ $# = 1 ] || names=("${@:2}")
[ "${2:-}" != fixture ] || names=(the-release-writes-the-fixture)
SUITE=upgrade SERVERS=1 AGENTS='' exec "$TOP/tests/cluster/run.sh" "$1" "${names[@]}"
