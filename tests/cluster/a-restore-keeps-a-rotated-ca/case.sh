# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A backup from before two rotations brings back neither a stolen CA nor a stolen key for Secrets.
own_hosts 6 7 8
start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
start_agent 8 --join "$(address 6)" --token "$(token_on 6 create)"
eventually 20 nodes_ready 6 2
mkdir -p "$WORK/$CASE"
cd "$WORK/$CASE" || exit
on() { host "$1" "$CORACLE" "${@:2}" --run-dir /run/coracle; }
code() { curl -ks -o /dev/null -w '%{http_code}' --max-time 10 "${@:2}" "https://$(url_host "$1"):6443/api" || true; }
token() { ks 6 get secret lasting -o 'jsonpath={.data.token}' | base64 -d; }
token_works() { [ "$(code 6 -H "Authorization: Bearer $(token)")" = 200 ]; }
is_complete() { on "$1" certificate status | grep 'rotation: complete'; }
eventually 20 ks 6 apply -f - <<< '{apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token,
  metadata: {name: lasting, annotations: {kubernetes.io/service-account.name: default}}}'
stolen_token=$(token)
cat "$WORK"/h6/data/pki/admin.{key,crt} > stolen.pem
equal "before the theft" "$(code 6 --cert stolen.pem) $(code 6 -H "Authorization: Bearer $stolen_token")" "200 200"
on 6 backup "$PWD/old.backup"
cp "$WORK/h6/data/pki/secrets.key" old.key

for _ in 1 2; do
  on 6 certificate rotate-ca
  [ -e overlap.backup ] || on 6 backup "$PWD/overlap.backup"
  eventually 60 on 6 certificate rotate-ca --finish
done
eventually 20 grep -F '\"phase\":\"complete\"' "$WORK/h6/data/revocations.json"
eventually 20 compgen -G "$WORK/h6/data/backups/h6_revocation-*"
cp "$WORK/h6/data/pki/ca.crt" "$WORK/h6/data/pki/secrets.key" .
stop_daemon 6

echo "-- The device that has the newer keys keeps them."
rm -r "$WORK/h6/data/store"
restore_on() { host "$1" "$CORACLE" restore "$PWD/old.backup" --secrets-key "$PWD/old.key" --data-dir "$WORK/h$1/data" --node-name "h$1" "${@:2}"; }
contains "the report" "$(restore_on 6)" "kept the rotation"
start_server 6
eventually 20 is_ready 6
equal "the thief" "$(code 6 --cert stolen.pem) $(code 6 -H "Authorization: Bearer $stolen_token")" "000 401"
eventually 30 is_complete 6
cmp ca.crt "$WORK/h6/data/pki/ca.crt"
cmp secrets.key "$WORK/h6/data/pki/secrets.key"
eventually 20 token_works
eventually 60 ks 6 get --raw /api/v1/nodes/h8/proxy/healthz
eventually_equal 20 "$(cat ca.crt)" ks 6 get configmap kube-root-ca.crt -o 'jsonpath={.data.ca\.crt}'
stop_daemon 6

echo "-- A device that only knows of the rotation refuses, or makes new CAs."
mkdir -p "$WORK/h7/data"
cp "$WORK/h6/data/revocations.json" "$WORK/h7/data"
refuses "the CA was rotated after this backup" restore_on 7
contains "the report" "$(restore_on 7 --new-ca)" "created new CAs"
start_server 7
export KUBECONFIG=$WORK/h7/kubeconfig
eventually 20 is_ready 7
equal "the thief" "$(code 7 --cert stolen.pem) $(code 7 -H "Authorization: Bearer $stolen_token")" "000 401"
eventually 30 is_complete 7
! cmp -s old.key "$WORK/h7/data/pki/secrets.key" || fail "the stolen key still encrypts new Secrets"
stop_daemon 7

echo "-- A backup from the overlap does not bring the overlap back."
rm -r "$WORK/h7/data"
mv overlap.backup old.backup
contains "the report" "$(restore_on 7)" "completed the rotation"
start_server 7
eventually 20 is_ready 7
equal "the thief" "$(code 7 --cert stolen.pem) $(code 7 -H "Authorization: Bearer $stolen_token")" "000 401"
eventually 30 is_complete 7
! cmp -s old.key "$WORK/h7/data/pki/secrets.key" || fail "the stolen key still encrypts new Secrets"
