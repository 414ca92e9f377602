# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The data directories of a server and an agent, and a backup, all written by release 0.1.0, open whole. No workload rolls,
# and the credentials of that release work. tests/upgrade/the-release-writes-the-fixture made them.
# needs IPv4: the data of earlier releases has it
. "$TOP/tests/upgrade/setup.sh"
. "$TOP/tests/upgrade/open_fixture.sh"

# On a new device the backup says what it lacks, and the server does not make a new CA by itself.
new=$WORK/h6/new
mkdir -p "$new/pki"
cp "$old/h6/data/pki/secrets.key" "$new/pki/"
contains verify "$(host 6 "$CORACLE" backup verify "$old/state.backup" --data-dir "$new")" "lacks the CAs"
contains restore "$(host 6 "$CORACLE" restore "$old/state.backup" --data-dir "$new")" "lacks the CAs"
refuses --new-ca host 6 timeout 60 "$CORACLE" server --data-dir "$new" --run-dir /run/new --pid-file /run/new.pid

lacks "the status of an upgraded cluster" "$(on 6 status)" "scheduled backup"
stop_daemon 6
rm -r "$WORK/h6/data/store"
contains restore "$(host 6 "$CORACLE" restore "$old/state.backup" --data-dir "$WORK/h6/data")" "will use the keys in"
start_server 6
whole restored
