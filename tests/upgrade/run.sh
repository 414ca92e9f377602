#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The suite `upgrade`: runs this build beside each release, or beside the commit $RELEASE. Usage: run.sh BUILD [fixture | CASE...]
# With `fixture` it writes the fixture of `make test` that $FIXTURE_NAME names instead. $RELEASED names a ready binary of the release,
# with its coracle-shim beside it; otherwise that commit is built from git, below build/.
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
if [ $# = 1 ] && [ -z "${RELEASE:-}${RELEASED:-}" ]; then
  for release in 50f4532 eb61e35f 22a0b3ce; do
    RELEASE=$release WORK_NAME=upgrade-$release run_part "$TOP/build/upgrade-$release.log" "$0" "$1"
  done
  close_report upgrade
  exit
fi
[ "$(id -u)" != 0 ] || RELEASED=$("$TOP/tools/released.sh")
export RELEASED
names=(a-live-cluster-is-upgraded one-server-is-rolled-back one-of-three-is-rolled-back)
case ${RELEASE:-50f4532} in
  50f4532)
    names+=(running-pods-pass-between-releases a-long-name-of-the-release-stays-usable an-agent-of-the-release-keeps-its-labels
      former-members-of-the-release-are-fenced tunnels-pass-servers-of-the-release running-pods-of-the-release-are-adopted
      devices-outlast-an-upgrade-and-its-reversal) ;;
  eb61e35f)
    names+=(running-pods-pass-between-releases a-long-name-of-the-release-stays-usable
      an-upgrade-adopts-settings-and-repairs-ranges added-pod-ranges-need-upgraded-nodes) ;;
esac
[ $# = 1 ] || names=("${@:2}")
[ "${2:-}" != fixture ] || names=(the-release-writes-the-fixture)
SUITE=upgrade SERVERS=1 AGENTS='' exec "$TOP/tests/cluster/run.sh" "$1" "${names[@]}"
