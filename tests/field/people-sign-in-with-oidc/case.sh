# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: oidc-provider
# kubectl uses the ID tokens of a real provider. Only server 7 has options for it.
. "$TOP/tests/images/registry.sh"
dir=$WORK/$CASE at=$(url_host 254):8443
issuer=https://$at
mkdir -p "$dir" "$PKI"
cd "$dir" || exit
make_ca login
make_certificate provider login "IP:$(address 254)"
export NODE_PATH=$TOP/build/oidc-provider/node_modules
provider=$TOP/tests/field/$CASE/provider.cjs
start_provider() { node "$provider" serve "$issuer" "$PKI/provider" "$@" >> requests 2>&1 & pid=$!; eventually 30 is_listening "$at"; }
stop_provider() { kill "$pid"; wait "$pid" || true; }
browse() { curl -fsS --cacert "$PKI/login.crt" "$@"; }
sign_in() {  # sign_in USER ALGORITHM: the authorization code flow, with the client that is named after the algorithm
  local code
  code=$(browse -L -b /dev/null "$issuer/auth?client_id=$2&response_type=code&scope=openid&login_hint=$1&redirect_uri=$issuer/back")
  browse -u "$2:secret" "$issuer/token" -d "grant_type=authorization_code&code=$code&redirect_uri=$issuer/back" | sed 's/.*"id_token":"\([^"]*\).*/\1/'
}
forge() { node "$provider" forge "$issuer" "$@"; }  # forge KEY HEADER CLAIMS
as() { KUBECONFIG=/dev/null ks "$1" --insecure-skip-tls-verify --token "$2" "${@:3}"; }  # as SERVER TOKEN ARGUMENTS...
who() { as "$1" "$2" auth whoami -o 'jsonpath={.status.userInfo.username} {.status.userInfo.groups[*]}'; }
is_refused() { refuses "$1" as 8 "$2" get --raw /api; }
review() {
  ks 8 create -o 'jsonpath={.status}' -f - <<< "{apiVersion: authentication.k8s.io/v1, kind: TokenReview, spec: {token: $1, audiences: [${2:-}]}}"
}
restart() { stop_daemon "$1"; start_server "$@"; eventually 40 is_ready "$1"; }

own_hosts 7 8
trap 'drop_own_hosts $?; kill -9 "$pid" 2> /dev/null || true' EXIT
start_provider one
export KUBECONFIG=$WORK/h7/kubeconfig
start_server 7 --oidc-issuer-url "$issuer" --oidc-client-id RS256 --oidc-ca-file "$PKI/login.crt" --oidc-groups-claim groups --oidc-groups-prefix oidc:
eventually 20 is_ready 7
token=$(sign_in ann RS256) ann="$issuer#ann oidc:staff system:authenticated"
eventually_equal 20 "$ann" who 7 "$token"

echo 'a misspelled option removes no restriction'
echo 'oidc-group-prefix: "oidc:"' > "$WORK/misspelled.yaml"
restart 7 --config "$WORK/misspelled.yaml" --oidc-issuer-url "$issuer" --oidc-client-id RS256 --oidc-ca-file "$PKI/login.crt" --oidc-groups-claim groups
contains 'the log' "$(cat "$WORK/h7/log")" 'one is misspelled'
equal 'the user' "$(who 7 "$token")" "$ann"

echo 'a server joins, and both lose power, while the provider is away'
stop_provider
start_server 8 --join "$(address 7)" --token "$(token_on 7 create --role server)"
eventually 40 is_ready 8
equal 'through the follower' "$(who 8 "$token")" "$ann"
for n in 7 8; do crash $n; boot $n; start_server $n; done
for n in 7 8; do eventually 40 is_ready $n; equal "after the power cut of $n" "$(who $n "$token")" "$ann"; done
is_reported() { [[ $(ks 8 get events -A) == *'cannot get the keys of an OIDC provider'* ]]; }
eventually 40 is_reported

echo 'RBAC and TokenReview'
refuses Forbidden as 8 "$token" get pods
ks 7 create clusterrolebinding staff --clusterrole edit --group oidc:staff
eventually 10 as 8 "$token" create configmap note
contains review "$(review "$token")" '#ann'
contains 'review for another audience' "$(review "$token" vault)" 'invalid bearer token'

echo 'a new key works at the first request, and the withdrawn one ends its watch'
as 8 "$token" get configmaps --watch --request-timeout 0 > watched 2>&1 &
watch=$!
eventually 20 grep -q note watched
start_provider two
old=$token token=$(sign_in ann RS256)
equal 'with the new key' "$(who 8 "$token")" "$ann"
eventually 20 test ! -e /proc/$watch/exe
refuses 'no known key' as 7 "$old" get --raw /api

echo 'bad tokens'
contains 'a good one of the same making' "$(who 8 "$(forge two '{}' '{}')")" '#bob'
is_refused 'no known key' "$(forge stranger '{"kid": "two"}' '{}')"
is_refused 'no known key' "$(forge two '{}' '{}' | cut -d. -f1,2).${token##*.}"
is_refused 'no known key' "${token%.*}."
is_refused 'has expired' "$(forge two '{}' '{"exp": 1700000000}')"
is_refused 'not valid yet' "$(forge two '{}' '{"nbf": 9000000000}')"
is_refused 'another audience' "$(forge two '{}' '{"aud": "other"}')"
is_refused 'logged in' "$(forge two '{}' '{"iss": "https://other.test"}')"
for algorithm in none HS256 RS512; do is_refused 'algorithm is not allowed' "$(forge two '{"alg": "'$algorithm'"}' '{}')"; done

echo 'unknown keys do not flood the provider'
before=$(grep -c /jwks requests) began=$SECONDS
curl -sk --no-progress-meter -Z -H "Authorization: Bearer $(forge stranger '{}' '{}')" "https://$(url_host 8):6443/api?[1-300]" > flood
[ $(($(grep -c /jwks requests) - before)) -le $((2 + (SECONDS - began) / 2)) ] || fail 'too many downloads'
equal 'refusals' "$(grep -c '"code": *4\(01\|29\)' flood)" 300
equal 'after the flood' "$(who 8 "$token")" "$ann"

echo 'a configuration file with two issuers, CEL and all algorithms'
algorithms=$(echo {RS,PS,ES}{256,384,512})
cat > authentication.yaml << YAML
apiVersion: apiserver.config.k8s.io/v1
kind: AuthenticationConfiguration
jwt:
- issuer:
    url: $issuer
    audiences: [${algorithms// /, }]
    audienceMatchPolicy: MatchAny
    certificateAuthority: |
$(sed 's/^/      /' "$PKI/login.crt")
  claimMappings:
    username: {expression: '"people:" + claims.sub'}
    groups: {expression: 'claims.groups.map(g, g.upperAscii())'}
    uid: {claim: sub}
    extra: [{key: example.org/client, valueExpression: claims.aud}]
  userValidationRules: [{expression: 'user.username != "people:eve"', message: eve has left}]
- issuer:
    url: https://other.test
    discoveryURL: $issuer/other
    audiences: [RS256]
    certificateAuthority: |
$(sed 's/^/      /' "$PKI/login.crt")
  claimMappings: {username: {claim: sub, prefix: 'other:'}}
YAML
restart 7 --authentication-config "$dir/authentication.yaml"
ann='people:ann STAFF system:authenticated'
eventually_equal 40 "$ann" who 8 "$token"
for algorithm in $algorithms; do equal "$algorithm" "$(who 8 "$(sign_in ann "$algorithm")")" "$ann"; done
contains review "$(review "$token")" '"example.org/client":["RS256"]'
is_refused 'eve has left' "$(sign_in eve RS256)"
contains 'the second issuer' "$(who 8 "$(forge two '{}' '{"iss": "https://other.test"}')")" other:bob

echo 'a provider that hangs delays only unknown keys, and not the end of the daemon'
kill -STOP "$pid"
stranger=$(forge stranger '{}' '{}')
curl -sk -m 1 -H "Authorization: Bearer $stranger" "https://$(url_host 7):6443/api" || true
equal 'meanwhile' "$(who 7 "$token")" "$ann"
refuses 'no known key' as 7 "$stranger" get --raw /api --request-timeout 25s

echo 'a broken file changes nothing'
echo 'anonymous: {enabled: true}' >> authentication.yaml
restart 7 --authentication-config "$dir/authentication.yaml"
kill -CONT "$pid"
grep -q 'anonymous.*is not supported' "$WORK/h7/log"
equal 'with a broken file' "$(who 7 "$token")" "$ann"

echo 'a provider whose certificate is not trusted gives no keys, and an empty option ends it all'
restart 7 --oidc-issuer-url "$issuer" --oidc-client-id RS256
eventually 40 grep -q 'OIDC provider.*cached_keys=0.*certificate' "$WORK/h8/log"
is_refused 'no known key' "$token"
restart 7 --oidc-issuer-url=
is_off() { [[ $(as 8 "$token" get --raw /api 2>&1 || true) == *'(Unauthorized)'* ]]; }
eventually 40 is_off
