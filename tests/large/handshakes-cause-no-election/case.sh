# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A hundred agents connect to the leader at once, while each server has a tenth of a core. All get their lists, and the term stays.
SERVERS="1 2 3" herds=()
clean_up() {
  kill "${herds[@]}" || true
  for n in $SERVERS; do unthrottle "$n"; done
}
trap clean_up EXIT
for n in $SERVERS; do throttle "$n" 10; done
target=$(address "$(leader)") term=$(newest_term) token=$(new_token agent)
# One process connects four agents at a time.
for i in $(seq 25); do
  "$BUILD_DIR/coracle_herd" "$token" $((i * 4)) 4 "$target" > "$WORK/$CASE.herd.$i" 2>&1 &
  herds+=($!)
done
all_complete() { [ "$(cat "$WORK/$CASE".herd.* | grep -c '^complete')" = 25 ]; }
eventually 180 all_complete
equal "the term" "$(newest_term)" "$term"
