# SPDX-License-Identifier: GPL-2.0-or-later
# A bit falls over in the log of a server that is down: acknowledged writes, not a torn end. It comes back by itself, as
# a new member with the state of the others, and says so.
rotten=$(other_than "$(leader)" | tail -n 1)
start_writers
for attempt in 1 2 3 4 5; do
  more_acknowledged 60 20
  kill_daemon "$rotten"
  damaged=$(python3 "$TOP/tests/cluster/$CASE/damage_log.py" "$WORK/h$rotten/data/store")
  [ -z "$damaged" ] || break
  # The server had just flushed its log to the database, or begun a segment.
  [ $attempt != 5 ] || fail "the log never had a record that a start must read"
  start_server "$rotten"
  eventually 40 is_ready "$rotten"
done
start_server "$rotten"
eventually 40 is_ready "$rotten"
grep -q "the store is damaged; rebuilding it from the other servers" "$WORK/h$rotten/log"
told() { ks 1 get events -A --field-selector reason=StoreReplaced --no-headers | grep -q "h$rotten"; }
eventually 20 told
# The Event, the condition and the removal are separate operations.
eventually_equal 20 StoreReplaced node_condition "$rotten" StoreDamaged reason
eventually 20 test ! -e "$WORK/h$rotten/data/store.damaged"
[ "$(on 1 member list | grep -c voter)" = 3 ] || { on 1 member list; fail "it has no vote again"; }
more_acknowledged 30 10
stop_writers 20000
