# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
cat > "$WORK/quirks.yaml" << 'YAML'
configs: {front.test: {auth: {username: alice, password: wonderland}}}
YAML
for mode in expiring ghcr quay k8s ecr ecrpublic limited oauth; do
  [ $mode != oauth ] || echo 'configs: {front.test: {auth: {identity_token: re+fresh}}}' > "$WORK/quirks.yaml"
  oci make small "$WORK/$mode"
  oci push "$WORK/$mode" "$PUSH/for-$mode"
  digest=$(skopeo inspect --format '{{.Digest}}' "oci:$WORK/$mode:1")
  for _ in new known; do
    equal "$mode" "$(offline pull "front.test/$mode/for-$mode:1" --private-registry "$WORK/quirks.yaml")" \
      "pulled front.test/$mode/for-$mode:1  $digest"
  done
done
equal "what storage saw of authorization" "$(awk '$1 == "cdn.test" {print $5}' "$WORK/requests.log" | sort -u)" None
equal "what another registry saw" "$(awk '$1 == "upstream.test" {print $5}' "$WORK/requests.log" | sort -u | xargs)" "Bearer None"

# Docker Hub counts GET of a manifest against its limit, and HEAD not.
offline pull box:1
before=$(grep -c 'GET /v2/library/box/manifests' "$WORK/hub.log")
offline pull box:1
equal "manifests fetched again" "$(grep -c 'GET /v2/library/box/manifests' "$WORK/hub.log")" "$before"

refuses '429 Too Many Requests: You have reached your pull rate limit (retry after 30m)' offline pull front.test/exhausted/a:1
refuses '403 Forbidden: requested access to the resource is denied' offline pull front.test/quay/for-quay:1
refuses '404 Not Found: manifest unknown' offline pull box:absent
refuses 'refused a redirect from HTTPS to http://' offline pull front.test/downgrade/library/box:1
refuses 'too many redirects' offline pull front.test/loop/a:1
refuses 'captive portal' offline pull front.test/portal/a:1
