# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
MANY=100000
. "$TOP/tests/cluster/many-objects-take-no-node-down/case.sh"
