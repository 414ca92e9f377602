# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
start_one_node
run_page docs/security.md
