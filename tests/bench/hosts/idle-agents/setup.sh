# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh with SUITE=traffic (`make bench-traffic`).
. "$TOP/tests/cluster/nat.sh"
