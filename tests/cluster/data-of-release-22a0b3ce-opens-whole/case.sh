# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# shellcheck disable=SC2154  # open_fixture.sh sets $old
# The data directories of a server and an agent, two backups and a claim's archive, all written by release 0.2.0 (22a0b3ce),
# open whole.
# needs IPv4: the data of earlier releases has it
FIXTURE_NAME=22a0b3ce . "$TOP/tests/upgrade/setup.sh"
. "$TOP/tests/upgrade/extras.sh"
# shellcheck disable=SC2034  # open_fixture.sh reads it
AGENT_OPTIONS=(--pod-manifest-path /run/data/static "${DEVICE_OPTION[@]}")
. "$TOP/tests/upgrade/open_fixture.sh"
extras_are_whole "$old"

echo changed > "$(claim_directory)/numbers"
on 6 volume import files "$old/claim.tar" --force
contains verify "$(on 6 backup verify "$old"/h6/data/backups/*.backup)" "decrypts it"

stop_daemon 6
rm -r "$WORK/h6/data/store"
host 6 "$CORACLE" restore "$old/state.backup" --data-dir "$WORK/h6/data"
start_server 6
whole restored
extras_are_whole "$old"
