# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# 200 MiB of Secrets cause no election on slow servers. With 640 MiB memory stays small, a new member catches up, a backup
# verifies, and the file shrinks after a deletion. Create latencies are printed, not judged.
export PYTHONDONTWRITEBYTECODE=1
RESULTS=$WORK/latency.json
slowly() { "$KUBECTL" --server "https://$(address "$first"):6443" -n "$NS" "$@" > /dev/null; }
create_latency() {
  TARGET=$WORK/target.kubeconfig TARGET_PID=$(outer_pid "$(leader)")
  sed "s#server: .*#server: https://$(address "$(leader)"):6443#" "$KUBECONFIG" > "$TARGET"
  measure "$1" create-configmaps 1 1000 --bytes 1024
}
database_below() { [ "$(cat "$WORK/h$1"/data/store/state*.db | wc -c)" -lt "$2" ]; }

ks 1 create namespace bench > /dev/null
create_latency empty
python3 "$TOP/tests/large/fill.py" "$(address 1)" secrets 0 400
first=$(leader)
slowly create serviceaccount spare
trap 'for n in $SERVERS; do unthrottle "$n"; done' EXIT
for n in $SERVERS; do throttle "$n"; done
term=$(newest_term)
slowly get secrets -l matches=nothing
slowly delete serviceaccount spare
slowly create quota q --hard=secrets=9999
slowly create secret generic counted
equal "term after scans" "$(newest_term)" "$term"
on "$first" leader transfer
sleep 10
equal "term after a new leader has started" "$(newest_term)" $((term + 1))
for n in $SERVERS; do unthrottle "$n"; done

python3 "$TOP/tests/large/fill.py" "$(address 1)" secrets 400 1280
create_latency full
cat "$RESULTS"
for n in $SERVERS; do
  echo "h$n: RSS $(rss "$(outer_pid "$n")") KiB, store $(du -sm "$WORK/h$n/data/store" | cut -f1) MiB"
  [ "$(rss "$(outer_pid "$n")")" -le 32768 ] || fail "h$n needs more than 32 MiB"
done
on 1 backup "$WORK/large.backup"
on 1 backup verify "$WORK/large.backup"
rm "$WORK/large.backup"
boot 4
start_server 4 --join "$(address 1)" --token "$(new_token server)"
eventually 60 ks 4 -n "$NS" get secret s1279
on 1 member remove h4
crash 4
ks 1 delete namespace "$NS" --wait=false
for n in $SERVERS; do eventually 180 database_below "$n" 50000000; done
