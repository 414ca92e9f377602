# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# shellcheck disable=SC2154  # open_fixture.sh sets $old
# The data directories of a server and an agent, and a backup, all written by the release eb61e35f, open whole.
# needs IPv4: the data of earlier releases has it
FIXTURE_NAME=eb61e35f . "$TOP/tests/upgrade/setup.sh"
. "$TOP/tests/upgrade/open_fixture.sh"

stop_daemon 6
rm -r "$WORK/h6/data/store"
host 6 "$CORACLE" restore "$old/state.backup" --data-dir "$WORK/h6/data"
start_server 6
whole restored
