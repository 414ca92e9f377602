# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: curl
# What `coracle ui` serves, and to whom. tests/laptop has the page itself in a browser.
mkdir "$WORK/desktop"
printf '#!/bin/sh\necho "%s" > %s\n' "\$1" "$WORK/opened" > "$WORK/desktop/xdg-open"
chmod +x "$WORK/desktop/xdg-open"
DISPLAY=:0 PATH=$WORK/desktop "$CORACLE" ui > "$WORK/url" &
trap 'kill $!' EXIT
eventually 10 test -s "$WORK/opened"
url=$(cat "$WORK/url")
code_of() { curl -sS -m 30 --path-as-is -o /dev/null -w '%{http_code}' "$@"; }

contains "the page" "$(curl -fsSi "$url")" "content-security-policy: default-src 'none'"
contains "a list" "$(curl -fsS "${url}get/api/v1/nodes")" NodeList
contains "metrics" "$(curl -fsS "${url}get/metrics")" 'role="leader"'
equal "the browser's address" "$(code_of -L "$(cat "$WORK/opened")")" 200
equal "its second use" "$(code_of -L "$(cat "$WORK/opened")")" 403
equal "no token" "$(code_of "${url%/*/}/")" 403
equal "a part of the token" "$(code_of "${url%?/}/")" 403
equal "another host" "$(code_of -H 'Host: example.com' "$url")" 403
equal "no host" "$(code_of -H 'Host:' "$url")" 400
equal "a write" "$(code_of -X DELETE "${url}get/api/v1/nodes")" 405
for path in get/api/v1/secrets 'watch?/api/v1/secrets=0' get/api/v1/nodes/x/proxy/pods get/api/v1/nodes/x%3f/proxy/metrics; do
  equal "$path" "$(code_of "$url$path")" 404
done
equal "a path with .." "$(code_of "${url}get/api/v1/nodes/../secrets")" 400
equal "large cookies of other programs" "$(code_of -H "Cookie: a=$(printf '%030000d' 0)" "$url")" 200
contains "a watch" "$(curl -sN -m 2 "${url}watch?/api/v1/nodes=0" || true)" '"type":"ADDED"'
bytes=$(for file in "$TOP"/src/cli/ui/page/*; do curl -fsS "$url${file##*/}"; done | wc -c)
((bytes > 10000 && bytes <= 100000)) || fail "the page has $bytes bytes"
