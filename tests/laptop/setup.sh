# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh with SUITE=laptop (`make laptop-test`).
. "$TOP/tests/cluster/nat.sh"
. "$TOP/tests/cluster/laptop.sh"
