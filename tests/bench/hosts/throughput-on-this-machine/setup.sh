# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh with SUITE=wireguard-bench (`make bench-wireguard`).
. "$TOP/tests/cluster/wireguard.sh"
