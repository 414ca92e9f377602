# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh.
SERVERS=1 AGENTS=''
. "$TOP/tests/cluster/wireguard.sh"
