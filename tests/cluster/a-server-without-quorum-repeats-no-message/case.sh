# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# It may wait for the others for days, and its log is on flash.
for n in $SERVERS; do kill_daemon "$n"; done
first_line=$(($(wc -l < "$WORK/h1/log") + 1))
failures() { tail -n +$first_line "$WORK/h1/log" | grep 'cannot create a bootstrap object'; }
start_server 1
eventually 60 failures
sleep 8
equal "repeated messages" "$(failures | sort | uniq -d)" ""
for n in $(other_than 1); do start_server "$n"; done
settle
