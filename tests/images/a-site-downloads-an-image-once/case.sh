# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Five nodes get layers from each other. SITE_MEGABYTES=200 rolls out an image of that size.
own_hosts 6
clean_up() {
  kn delete pod --all --force &> /dev/null
  drop_own_hosts "$1"
  ks 1 delete node h6 > /dev/null
  nft delete table inet uplink
  tc qdisc del dev br0 root 2> /dev/null || true
}
trap 'clean_up $?' EXIT
start_agent 6 --join "$(address 1)" --token "$(new_token agent)"
count_uplink 443

# build TAG KILOBYTES: box with two more layers of that size, each with a long name, a hard link and a sparse file
build() {
  local layer stage=$WORK/site-$1
  umoci tag --image "$LAYOUT:box" "$1"
  for layer in a b; do
    mkdir -p "$stage/$layer/$(printf 'long%.0s' {1..40})"
    head -c "${2}000" /dev/urandom > "$stage/$layer/$1-$layer"
    ln "$stage/$layer/$1-$layer" "$stage/$layer"/long*/
    truncate -s 100K "$stage/$layer/sparse-$layer"
    tar -C "$stage/$layer" --sparse -cf "$stage/$layer.tar" .
    umoci raw add-layer --image "$LAYOUT:$1" "$stage/$layer.tar"
  done
}
run_on() { NODE=$1 pod "$2-$1" "$3" 'command: [sh, -c, "cat /'"$2"'-? | sha256sum; sleep 999"]'; }  # run_on HOST TAG IMAGE
has_right_content() { eventually_equal 120 "$(cat "$WORK/site-$2"/?/"$2"-? | sha256sum)" kn logs "$2-$1"; }  # ... HOST TAG
remove_headers() {  # remove_headers HOST TAG
  local file images=$WORK/h$1/data/images
  for file in "$images"/layers/*/"$2"-?; do rm "$images/headers/$(basename "$(dirname "$file")")"; done
}
build first $((${SITE_MEGABYTES:-4} * 500))
for tag in wrong dying old loaded; do build $tag 500; done
for tag in first wrong dying old; do push "oci:$LAYOUT:$tag" "library/site-$tag:1"; done
eventually 20 nodes_ready 1 5

echo "a roll-out crosses the uplink once"
tc qdisc add dev br0 root tbf rate "$((${SITE_MEGABYTES:-4} * 5))mbit" burst 64kb latency 400ms
for n in 1 2 3 4 6; do run_on $n first site-first:1; done
for n in 1 2 3 4 6; do has_right_content $n first; done
tc qdisc del dev br0 root
size=$(skopeo inspect --raw "oci:$LAYOUT:first" | python3 -c 'import json,sys; print(sum(l["size"] for l in json.load(sys.stdin)["layers"]))')
echo "$(uplink_bytes) bytes for an image of $size"
[ "$(uplink_bytes)" -le $((size * 11 / 10)) ] || fail "$(uplink_bytes) bytes crossed the uplink for an image of $size"
[ "$(du -sk "$WORK/h6/data/images/headers" | cut -f1)" -le 64 ] || fail "the tar headers take more than 64 KiB"
equal "downloads that are kept" "$(find "$WORK/h6/data/images" -path '*/downloads/*' -size +8k | wc -l)" 0

echo "wrong bytes of a peer are not used"
run_on 4 wrong site-wrong:1
has_right_content 4 wrong
echo damage | dd of="$(echo "$WORK"/h4/data/images/layers/*/wrong-b)" conv=notrunc status=none
run_on 6 wrong site-wrong:1
has_right_content 6 wrong
contains "log of h6" "$(grep 'cannot get a layer' "$WORK/h6/log")" "does not match the diff ID"

echo "a peer dies while it sends"
run_on 4 dying site-dying:1
has_right_content 4 dying
slow 4 200kbit
run_on 6 dying site-dying:1
is_receiving() { [ -n "$(find "$WORK/h6/data/images/tmp" -name 'dying-a' -o -name 'sparse-a' -o -name 'longlong*')" ]; }
eventually 30 is_receiving
kill_daemon 4
mend 4
has_right_content 6 dying
start_agent 4

echo "layers without tar headers, as release 0.1.0 stored them, run and are not offered"
run_on 1 old site-old:1
has_right_content 1 old
remove_headers 1 old
run_on 6 old site-old:1
has_right_content 6 old
lacks "log of h6" "$(grep site-old "$WORK/h6/log")" "another node"
kn delete pod old-1 --force &> /dev/null
run_on 1 old site-old:1
has_right_content 1 old

echo "an image that was loaded on one node runs on all"
skopeo copy -q "oci:$LAYOUT:loaded" "docker-archive:$WORK/loaded.tar:plain.test:1/app:1"
"$CORACLE" image load "$WORK/loaded.tar" --node h6 --kubeconfig "$KUBECONFIG"
remove_headers 6 loaded
run_on 2 loaded plain.test:1/app:1
await_event loaded-2 "load the archive again"
kn delete pod loaded-2 --force &> /dev/null
"$CORACLE" image load "$WORK/loaded.tar" --node h6 --kubeconfig "$KUBECONFIG"
for n in 1 2 3 4; do run_on $n loaded plain.test:1/app:1; done
for n in 1 2 3 4; do has_right_content $n loaded; done

echo "a node gets only the images of its Pods"
python3 - "$WORK/h4/data/agent.json" > "$WORK/h4.pem" << 'END'
import json, sys
identity = json.load(open(sys.argv[1]))
print(identity["certificate"], identity["key"], sep="\n")
END
ask() { curl -sk -o /dev/null -w '%{http_code}' "${@:3}" "https://$(url_host "$1"):10250/coracle/v1/images/$2"; }  # ask HOST REQUEST...
layer_of() { basename "$(dirname "$(echo "$WORK/h6/data/images/layers"/*/"$1")")"; }
for n in 1 6; do
  equal "own image" "$(ask $n "layer?image=site-first:1&name=$(layer_of first-a)" --cert "$WORK/h4.pem")" 200
  equal "layer of another image" "$(ask $n "layer?image=site-first:1&name=$(layer_of old-a)" --cert "$WORK/h4.pem")" 404
  equal "path as a layer" "$(ask $n "layer?image=site-first:1&name=../refs.json" --cert "$WORK/h4.pem")" 404
  equal "image of other nodes' Pods" "$(ask $n "layer?image=site-old:1&name=$(layer_of old-a)" --cert "$WORK/h4.pem")" 409
  equal "no certificate" "$(ask $n "offer?image=site-first:1")" 403
done
