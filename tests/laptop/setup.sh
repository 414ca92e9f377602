# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh with SUITE=laptop.
. "$TOP/tests/cluster/nat.sh"
. "$TOP/tests/cluster/laptop.sh"

# The status page warns of a full disk, so it must not see the one of this machine.
for n in $SERVERS $AGENTS; do
  mkdir -p "$WORK/h$n/data"
  mount -t tmpfs -o size=4g tmpfs "$WORK/h$n/data"
done
