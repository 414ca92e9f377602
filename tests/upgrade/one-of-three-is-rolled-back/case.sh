# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Three servers are upgraded from the binary $RELEASED while writes go on. One loses power and falls back: onto its data as
# they are, and then from its peers. No write is lost. At last all three go back to the first one's backup.
SERVERS="6 7 8"
own_hosts 6 7 8
released start_server 6
eventually 10 test -s "$WORK/h6/kubeconfig"
cp "$WORK/h6/kubeconfig" "$WORK/laptop"
export KUBECONFIG=$WORK/laptop
eventually 10 is_ready 6
join_released() {  # join_released N: as the manual says
  [ ! -e "$WORK/h$1/data/store" ] || mv "$WORK/h$1/data/store" "$(mktemp -d "$WORK/h$1/data/store.XXXX")"
  rm -f "$WORK/h$1/data/member.json"
  released start_server "$1" --join "$(address 6)" --token "$(released token_on 6 create --role server)"
  eventually 20 is_ready "$1"
}
voters() { on 6 member list | grep -c voter; }
for n in 7 8; do join_released "$n"; done
eventually_equal 20 3 voters
ks 6 create namespace "$NS" > /dev/null
ks 6 create secret generic before --from-literal=a=before
for n in $SERVERS; do
  stop_daemon "$n"
  start_server "$n"
  eventually 20 is_ready "$n"
done
ks 6 create secret generic after --from-literal=a=after
start_writers
tokens_work_everywhere() {
  local from to token
  for from in $SERVERS; do
    token=$(ks "$from" create token default)
    for to in $SERVERS; do
      eventually 5 "$KUBECTL" --kubeconfig /dev/null --server "https://$(address "$to"):6443" \
        --certificate-authority "$WORK/h6/data/pki/ca.crt" --token "$token" get --raw /api
    done
  done
}
has_secret() { equal Secret "$(ks "$1" get secret "$2" -o 'jsonpath={.data.a}' | base64 -d)" "$2"; }

crash 8
boot 8
released start_server 8
eventually 20 is_ready 8
has_secret 8 after
tokens_work_everywhere
more_acknowledged 30 20

stop_daemon 8
join_released 8
eventually_equal 20 3 voters
eventually 20 on 6 leader transfer h8
has_secret 8 after
more_acknowledged 30 20
stop_writers 60000

for n in $SERVERS; do stop_daemon "$n"; done
restore_released 6
released start_server 6
eventually 20 is_ready 6
for n in 7 8; do join_released "$n"; done
eventually_equal 20 3 voters
for n in $SERVERS; do
  has_secret "$n" before
  refuses NotFound ks "$n" get secret after
done
