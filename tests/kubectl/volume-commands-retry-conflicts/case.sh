# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
python3 -B conflicts.py "$CORACLE" "$KUBECONFIG" "$WORK"
