# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
power_on 1
START_IN=$TOP run_page docs/getting-started.md
