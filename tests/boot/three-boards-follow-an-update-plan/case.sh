# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-x86_64-rauc
# Three servers with the real RAUC get a wrongly signed bundle, a broken one, and a good one during which the leader loses power.
. "$TOP/tests/boot/three_boards.sh"
. "$TOP/tests/updates/plans.sh"
BUNDLES=$PWD/bundles
export MEMORY=192
serve_bundles 172.30.0.1 172.30.0.1

build_version() {  # build_version VERSION TRIAL_TIMEOUT
  mkdir -p "overlay-$1/etc/default"
  echo "TRIAL_TIMEOUT=$2" > "overlay-$1/etc/default/rauc"
  VERSION=$1 OVERLAY=$PWD/overlay-$1 build_image qemu-x86_64-rauc "version-$1"
  mv "version-$1/update.raucb" "$BUNDLES/$1.raucb"
}
versions() { for n in 1 2 3; do on $n "sed -n 's/^VERSION_ID=//p' /etc/os-release"; done | xargs; }
slots_of() { tr -d '\r' < "device-$1/console.log" | sed -n 's/^Starting slot //p' | xargs; }
expect_end() {  # expect_end PATTERN
  await plan_says "(Stopped|Complete)"
  grep . "$BUNDLES/status"
  grep -qE "$1" "$BUNDLES/status" || fail "the plan does not say: $1"
}

build_version 1 "${PATIENCE}s"
build_version 2 "${PATIENCE}s"
mkdir -p overlay-broken/etc/coracle
echo 'max-pods: many' > overlay-broken/etc/coracle/config.yaml
build_version broken 5s
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=Stranger -keyout other.key -out other.crt 2> /dev/null
RAUC_CERT=$PWD/other.crt RAUC_KEY=$PWD/other.key build_version foreign 5s

for n in 1 2 3; do board flash $n version-1; done
form_cluster
deploy_demo
fields='canary: {matchLabels: {site: site-3}}, drain: true, concurrency: 3'

apply_plan foreign "$fields"
expect_end "Stopped 0/3 $(node_name 3): rauc install: .*signature verification failed"
equal "the canary's boots" "$(slots_of 3)" A

apply_plan broken "$fields"
expect_end "Stopped 0/3 $(node_name 3): rolled back to slot root.0: .*max-pods"
equal "the boots" "$(slots_of 1), $(slots_of 2), $(slots_of 3)" "A, A, A B slot.trial A"
take_downloads

began=$SECONDS
apply_plan 2 "$fields"
await plan_says "Progressing 1/3"
lost=$(leader 3)
board cut "$lost"
use_server $((lost == 3 ? 2 : 3))
await plan_says "(is down|is not Ready)"
grep . "$BUNDLES/status"
power_on "$lost"
expect_end "Complete 3/3"
equal "the versions" "$(versions)" "2 2 2"
equal "the site's downloads" "$(take_downloads)" 0
await prints "" cordoned_nodes
await prints "Hello from Coracle." k exec deployment/demo -- wget -q -O - http://demo.default.svc.cluster.local
echo "summary: three servers updated in $((SECONDS - began)) s, with a power cut of device $lost"
stop_serving_bundles
rm -r version-* "$BUNDLES"/*.raucb
