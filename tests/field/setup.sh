# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh with SUITE=field (`make field-test`). The cases use the hosts and functions of tests/cluster.
