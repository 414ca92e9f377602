# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: weed restic pgbench curl openssl tar
# The full length of a case of tests/cluster.
ROUNDS=20 . "$TOP/tests/cluster/databases-are-backed-up-under-load/case.sh"
