# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh.
AGENTS=''
. "$TOP/tests/cluster/nat.sh"
