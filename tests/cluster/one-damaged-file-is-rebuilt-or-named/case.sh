# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# After a power cut, one file of the only server (h6) or of its agent (h7) is emptied, truncated, changed in one bit or
# missing. Either everything comes back unchanged, or the daemon names the file and a remedy, and that remedy works.
. "$TOP/tests/upgrade/setup.sh"
. "$TOP/tests/cluster/damage.sh"
own_hosts 6 7
start_shop 6 7 "${OTHER_SERVICES[@]}"
cp "$KUBECONFIG" "$WORK/$CASE.laptop"
export KUBECONFIG=$WORK/$CASE.laptop
stop_daemon 6  # what came before is in the database, what follows in its WAL or only in the log
launch 6 server
eventually 20 is_ready 6
for name in first second; do ks 6 -n shop create secret generic "$name" --from-literal=a=1 > /dev/null; done
head -c 300000 /dev/urandom > "$WORK/$CASE.large"
fill_wal() { ks 6 create configmap "large-$RANDOM" --from-file=a="$WORK/$CASE.large" && test -s "$WORK/h6/data/store/state.db-wal"; }
eventually 30 fill_wal
eventually 30 pods_run 6
eventually 20 grep -q '"name":"db-0"' "$WORK/h7/data/memory"
dump_objects 6 "$WORK/objects.before"
token=$(token_on 6 create)
host 6 "$CORACLE" backup "$WORK/h6/state.backup" --run-dir /run/coracle > /dev/null
# Damage to the very last write of a lone server cannot be told from a write that the power cut interrupted.
for name in last very-last; do ks 6 create configmap "$name" > /dev/null; done
for n in 6 7; do
  crash "$n"
  cp -a "$WORK/h$n/data" "$WORK/h$n/intact"
done

whole() {
  serves_page 6 && serves_page 7 && serves_claim 7 && host 6 "$CORACLE" status --data-dir "$WORK/h6/data" --run-dir /run/coracle &&
    ks 6 -n shop exec db-0 -- /busybox grep -q "$OTHER_DNS" /etc/resolv.conf && objects_are_as_in 6 "$WORK/objects.before" &&
    ks 6 create service clusterip "new-$RANDOM" --tcp=80 -o 'jsonpath={.spec.clusterIP}' | grep -q "^${OTHER_DNS:0:5}"
}
# What the daemon must say about a file that it cannot rebuild. Empty: it must rebuild it.
complaint() {
  case ${1#h?/data/} in
    pki/ca.* | pki/peer-ca.* | pki/service-account.key | pki/secrets.key) echo "^coracle server: .*$1.* copy" ;;
    store/log/*) echo "^coracle server: .*${1%/*}.*coracle restore" ;;
    store/state.db*) echo "^coracle server: .*${1%%.db*}.db.*coracle restore\|^E .*coracle restore.*${1%%.db*}.db" ;;
    agent.json) echo "^coracle agent: .*\($1.*--join\|--join.*$1\)" ;;
    images/config/*) echo "^[EW] .*load or pull.*$1\|^[EW] .*$1.*load or pull" ;;
  esac
}
apply_remedy() {
  local n=${1:1:1}
  case ${1#h?/data/} in
    pki/*) cp "$WORK/${1/data/intact}" "$WORK/$1" && launch 6 server ;;
    store/*)
      has_exited 6 || stop_daemon 6
      mv "$WORK/h6/data/store" "$WORK/h6/data/store.away"
      host 6 "$CORACLE" restore "$WORK/h6/state.backup" --data-dir "$WORK/h6/data" && launch 6 server ;;
    agent.json) rm -f "$WORK/$1" && launch 7 agent --join "$(address 6)" --token "$token" ;;
    images/*) eventually 10 host "$n" "$CORACLE" image load "$WORK/page.tar" --data-dir "$WORK/h$n/data" --run-dir /run/coracle ;;
  esac
}
trial() {  # trial FILE HOW
  local n pattern until=$((SECONDS + 120))
  for n in 6 7; do
    crash "$n"
    rm -rf "$WORK/h$n/data"
    cp -a "$WORK/h$n/intact" "$WORK/h$n/data"
    : > "$WORK/h$n/log"
    boot "$n"
  done
  damage "$1" "$2"
  launch 6 server
  launch 7 agent
  pattern=$(complaint "$1")
  is_named() { [ -n "$pattern" ] && grep -q "$pattern" "$WORK/${1%%/*}/log"; }
  until is_named "$1"; do
    if whole > "$WORK/$CASE.last" 2>&1 && ! is_named "$1"; then  # The daemon may have started meanwhile.
      # Parts of the store's files are unused, and the log makes up for the database's latest writes.
      [ -z "$pattern" ] || [[ $1 = */store/* ]] || fail "the damage was not noticed"
      echo rebuilt
      return
    fi
    if has_exited 6 || has_exited 7; then is_named "$1" || fail "the daemon ended without naming the file and a remedy"; fi
    [ $SECONDS -lt $until ] || fail "not whole: $(tail -n 1 "$WORK/$CASE.last")"
    sleep 0.2
  done
  apply_remedy "$1" || fail "the remedy failed"
  eventually 30 whole
  echo "named, and the remedy works"
}

# The contents of volumes, of container file systems and of unpacked layers carry no checksums.
(cd "$WORK" && find h6/data h7/data -type f ! -path '*/storage/*' ! -path '*/upper/*' ! -path '*/layers/*' ! -path '*/reserve/*') |
  trials 3 > "$WORK/$CASE.trials"
run_trials "$WORK/$CASE.trials"
