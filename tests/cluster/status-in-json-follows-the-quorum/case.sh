# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `-o json` on the leader, on a follower and on an agent, while one server and then two are down.
field() { python3 -c "import json, sys; d = json.load(sys.stdin); print(json.dumps($1))"; }
reachable() { on "$1" member list -o json | field "{each['name']: each['reachable'] for each in d['items']}['h$2']"; }
has_quorum() { { on "$1" status -o json || true; } | field "d['server']['quorum']"; }

first=$(leader)
read -r follower other <<< "$(other_than "$first" | xargs)"
equal "status on a follower" "$(on "$follower" status -o json | field "[d['server'][key] for key in ('name', 'leader', 'voters')]")" \
  "[\"h$follower\", \"h$first\", 3]"
equal "what a follower knows of another" "$(reachable "$follower" "$other")" true
refuses "ask on one of the servers" on "${AGENTS##* }" member list -o json
images=$(host "${AGENTS##* }" "$CORACLE" image ls --run-dir /run/coracle --data-dir "$WORK/h${AGENTS##* }/data" -o json)
equal "images on an agent" "$(field "type(d['items']) is list" <<< "$images")" true

kill_daemon "$other"
eventually_equal 10 false reachable "$first" "$other"
kill_daemon "$first"
eventually_equal 10 false has_quorum "$follower"
code=0
on "$follower" status -o json > "$WORK/status.json" || code=$?
equal "exit status without quorum" $code 1
equal "status without quorum" "$(field "[d['server']['leader'], len(d['members']), d['pods']]" < "$WORK/status.json")" "[null, 3, null]"

start_server "$first"
start_server "$other"
eventually_equal 20 true has_quorum "$follower"
