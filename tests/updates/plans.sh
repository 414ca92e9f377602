# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# UpdatePlans for the bundles in the directory $BUNDLES.

serve_bundles() {  # serve_bundles ADDRESS URL_HOST
  mkdir -p "$BUNDLES"
  BUNDLE_URL=http://$2:8000
  python3 "$TOP/tests/updates/bundle_server.py" "$1" "$BUNDLES" >> "$BUNDLES/downloads" &
  BUNDLE_SERVER=$!
  eventually 10 bash -c "exec 3<> /dev/tcp/$1/8000"
}
stop_serving_bundles() { kill "$BUNDLE_SERVER"; }
take_downloads() { xargs < "$BUNDLES/downloads" && : > "$BUNDLES/downloads"; }  # the offset of each since the last call

digest_of() { echo "sha256:$(sha256sum < "$BUNDLES/$1.raucb" | cut -d ' ' -f 1)"; }
apply_plan() {  # apply_plan VERSION [FIELDS], with $SOURCE in place of the URL
  local url="url: '$BUNDLE_URL/$1.raucb'"
  k apply -f - << END
apiVersion: coracle.io/v1
kind: UpdatePlan
metadata: {name: firmware}
spec: {bundle: {${SOURCE:-$url}, digest: "$(digest_of "$1")"}, ${2:-}}
END
}
edit_plan() { k patch updateplan firmware --type merge -p "spec: {$1}"; }
plan_says() {  # plan_says PATTERN: of "PHASE UPDATED/NODES MESSAGE"
  k get updateplan firmware --request-timeout=20s \
    -o 'jsonpath={.metadata.generation} {.status.observedGeneration} {.status.phase} {.status.updated}/{.status.nodes} {.status.message}' |
    tee "$BUNDLES/status" | grep -E "^([0-9]+) \\1 .*$1"
}
cordoned_nodes() { k get nodes -o 'jsonpath={.items[?(@.spec.unschedulable==true)].metadata.name}'; }
