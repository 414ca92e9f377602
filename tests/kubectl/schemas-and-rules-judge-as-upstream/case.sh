# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
trap 'k delete crd probes.schemas.example.com --ignore-not-found' EXIT
PYTHONPATH=.. python3 -B check.py
