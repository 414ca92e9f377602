# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# One of three servers loses power, and one file of it is emptied, truncated, changed in one bit or missing. The server
# comes back without help and has what the others have. The trials take turns between the founder and a server that joined.
. "$TOP/tests/upgrade/setup.sh"
. "$TOP/tests/cluster/damage.sh"
SERVERS="6 7 8"
own_hosts 6 7 8
start_server 6 "${OTHER_SERVICES[@]}"
eventually 10 test -s "$WORK/h6/kubeconfig"
export KUBECONFIG=$WORK/$CASE.laptop
cp "$WORK/h6/kubeconfig" "$KUBECONFIG"
eventually 10 is_ready 6
for n in 7 8; do start_server "$n" --join "$(address 6)" --token "$(token_on 6 create --role server)"; done
all_vote() { [ "$(on 8 member list | grep -c voter)" = 3 ]; }
eventually 20 all_vote
ks 8 create secret generic first --from-literal=a=first > /dev/null
for n in 6 7; do
  stop_daemon "$n"  # what came before is in the database, what follows only in the log
  start_server "$n"
  eventually 20 is_ready "$n"
done

whole() {  # whole N SECRET
  local file
  is_ready "$1" && all_vote || return 1
  for file in ca.crt ca.key peer-ca.crt peer-ca.key service-account.key secrets.key; do
    cmp "$WORK/h$1/data/pki/$file" "$WORK/h8/data/pki/$file" || return 1
  done
  [ "$(ks "$1" get secrets first "$2" -o 'jsonpath={.items[*].data.a}')" = "$(printf first | base64) $(printf %s "$2" | base64)" ] &&
    ks "$1" create service clusterip "new-$RANDOM" --tcp=80 -o 'jsonpath={.spec.clusterIP}' | grep -q "^${OTHER_DNS:0:5}"
}
whole_or_ended() { has_exited "$1" || whole "$@"; }
power_cycle() {  # power_cycle N COMMAND...: runs it while the power is off
  local n=$1; shift
  crash "$n"
  "$@"
  : > "$WORK/h$n/log"
  boot "$n"
  launch "$n" server
}
# After a snapshot the database has another name, and a server that joined again has cluster.json.
damage_what_counts() {
  local file=$1 data=${1%%/*}/data
  [ ! -e "$WORK/$data/store/current" ] || file=${file/state*.db/$(cat "$WORK/$data/store/current")}
  [ ! -e "$WORK/$data/cluster.json" ] || file=${file/networks.json/cluster.json}
  [ ! -e "$WORK/$file" ] || damage "$file" "$2"
}
trial() {  # trial FILE HOW
  local n=${1:1:1} secret=before-$RANDOM$BASHPID
  eventually 20 ks "$n" create secret generic "$secret" --from-literal=a="$secret"
  power_cycle "$n" damage_what_counts "$1" "$2"
  eventually 30 whole_or_ended "$n" "$secret"
  # Damage that shows only while the server runs ends it, and its supervisor starts it again.
  if grep -q 'restart this server' "$WORK/h$n/log"; then
    power_cycle "$n" true
    eventually 30 whole_or_ended "$n" "$secret"
  fi
  ! has_exited "$n" || fail "the server ended"
  if grep -q 'store is damaged' "$WORK/h$n/log"; then echo "joined again"
  elif grep -q 'key file was replaced' "$WORK/h$n/log"; then echo "fetched"
  else echo rebuilt; fi
}

# Without SAMPLE=all, one trial for each way of repair.
if [ "${SAMPLE:-}" != all ]; then
  for each in "h6/data/pki/ca.crt emptied" "h7/data/pki/ca.key flipped" "h7/data/cluster.json missing" "h6/data/store/state.db emptied"; do
    echo "$each"
  done > "$WORK/$CASE.trials"
else
  (cd "$WORK" && find h6/data -type f ! -path '*/reserve/*' &&
    find h7/data -type f \( -name 'cluster.json' -o -name current -o -name 'ca.*' \)) |
    trials all > "$WORK/$CASE.trials"
fi
run_trials "$WORK/$CASE.trials"

# Keys go only to somebody who has the key of a CA.
contains "a request without proof" "$(curl -ks "https://$(url_host 8):6443/coracle/v1/keys" -d '{"proofs": ["a.b.c"]}')" '"code":401'
use_foreign_keys() { cp "$WORK"/h1/data/pki/{ca,peer-ca}.key "$WORK/h7/data/pki/"; }
power_cycle 7 use_foreign_keys
eventually 20 has_exited 7
contains "keys of another cluster" "$(tail -n 1 "$WORK/h7/log")" "not signed with a key of this cluster"
contains remedy "$(tail -n 1 "$WORK/h7/log")" "pki/ca.key is damaged"
copy_keys() { cp "$WORK"/h8/data/pki/{ca,peer-ca}.key "$WORK/h7/data/pki/"; }
power_cycle 7 copy_keys
eventually 20 is_ready 7

# The founder does not found a second cluster when its whole store is gone.
power_cycle 6 rm -r "$WORK/h6/data/store"
eventually 20 has_exited 6
contains "without a store" "$(tail -n 1 "$WORK/h6/log")" "start with --join and --token"
start_server 6 --join "$(address 8)" --token "$(eventually 20 leader; token_on 8 create --role server)"
eventually 30 whole 6 first
