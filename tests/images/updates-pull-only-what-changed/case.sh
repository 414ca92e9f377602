# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Versions of a zstd:chunked layer of 7 MB differ in 30 small files and in the middle of a large one.
trap 'kn delete pod --all --force &> /dev/null; nft delete table inet uplink' EXIT
count_uplink 443
for version in 1 2 3 4; do
  publish_version "$LAYOUT:box" "$PUSH/library/meter:$version" $version 600 3000 6000000 90000
  tar -xOf "$WORK/version.tar" | sha256sum > "$WORK/sum-$version"
done
# costs MIN_KB MAX_KB COMMAND...
costs() {
  local before used
  before=$(uplink_bytes)
  "${@:3}"
  used=$((($(uplink_bytes) - before) / 1000))
  echo "$used kB: ${*:3}"
  ((used >= $1 && used <= $2)) || fail "$used kB crossed the uplink: ${*:3}"
}
# run_version VERSION HOST...
run_version() {
  local n
  for n in "${@:2}"; do NODE=$n pod "v$1-$n" "meter:$1" 'command: [sh, -c, "cat /app/* | sha256sum; sleep 999"]'; done
  for n in "${@:2}"; do eventually_equal 60 "$(cat "$WORK/sum-$1")" kn logs "v$1-$n"; done
}
metric() { ks 1 get --raw "/api/v1/nodes/h$1/proxy/metrics" | sed -n "s/^coracle_image_pull_$2_total //p"; }
requests() { grep -c "$1/library/meter/blobs/.* bytes=" "$WORK/requests.log"; }

for name in saved_bytes fallbacks; do [ -n "$(metric 3 $name)" ] || fail "no counter of $name before a partial pull"; done

echo "chunks come from the node or from its site, and the result is shared"
costs 6900 9000 run_version 1 4
costs 100 600 run_version 2 4
costs 100 600 run_version 3 2
for n in 4 2; do [ "$(metric $n saved_bytes)" -gt 6400000 ] || fail "h$n has saved '$(metric $n saved_bytes)' bytes"; done
costs 0 50 run_version 3 3
costs 100 700 run_version 4 1 2 3 4

echo "registries differ in their support for ranges"
offline pull front.test/ghcr/library/meter:1
mv "$WORK/$CASE" "$WORK/meter-1"
update_by() {
  rm -rf "${WORK:?}/$CASE"
  cp -al "$WORK/meter-1" "$WORK/$CASE"
  offline pull "front.test/$1/library/meter:2"
}
for mode in ghcr expiring firstrange refusemany flaky; do costs 100 800 update_by $mode; done
equal "redirects" "$(requests ghcr)" 1
[ "$(requests expiring)" -le 6 ] || fail "ranges do not share a request"
for mode in singlerange joinranges; do costs 100 1000 update_by $mode; done

echo "the source may be removed during the pull"
for version in 5 6; do publish_version "$LAYOUT:box" "$PUSH/held:$version" $version 0 0 2000000 90000; done
image 4 pull front.test/ghcr/held:5
costs 90 600 image 4 pull front.test/heldchunks/held:6 &
pulling=$!
eventually 30 test -e "$WORK/held"
image 4 rm front.test/ghcr/held:5
rm "$WORK/held"
wait $pulling
image 4 rm front.test/heldchunks/held:6

echo "a registry without ranges delivers the whole layer"
image 4 pull front.test/norange/held:5
fallbacks=$(metric 4 fallbacks)
image 4 pull front.test/norange/held:6
equal "fallbacks" "$(metric 4 fallbacks)" $((fallbacks + 1))
