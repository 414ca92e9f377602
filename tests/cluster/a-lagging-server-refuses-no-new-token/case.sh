# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A device gives up after a refusal. A server that has not seen its token yet asks it to come again.
own_hosts 6
first=$(leader)
lagging=$(other_than "$first" | tail -n 1)
# shellcheck disable=SC2046
cut_off "$lagging" $(other_than "$lagging")
token=$(token_on "$first" create --role agent)
start_agent 6 --join "$(address "$lagging")" --token "$token"
eventually 30 grep 'cannot join the cluster yet.* 503' "$WORK/h6/log"
mend "$lagging"
eventually 30 grep 'daemon: joined' "$WORK/h6/log"
crash 6
k delete node h6
