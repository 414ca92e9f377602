# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
PYTHONPATH=.. python3 -B check.py
equal "kubectl, which accepts gzip" "$(kn get configmaps -l size -o name | wc -l)" 45
