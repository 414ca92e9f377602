# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh with SUITE=sites.
. "$TOP/tests/cluster/wireguard.sh"

# The router drops its mappings with its address.
change_public_address() { renumber "$1" "$(lan_address "$2")"; forget_mappings "$1"; }  # change_public_address ROUTER LAST_BYTE
