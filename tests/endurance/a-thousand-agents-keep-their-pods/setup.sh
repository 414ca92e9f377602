# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh.
AGENTS="4 5 6 7 8 9 10 11 12 13"
. "$TOP/tests/endurance/a-thousand-agents-keep-their-pods/fleet.sh"
