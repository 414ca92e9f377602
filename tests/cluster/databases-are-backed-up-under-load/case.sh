# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: weed restic pgbench curl openssl tar
# PostgreSQL under pgbench and SQLite in WAL mode are backed up ROUNDS times over a slow link. During each backup the link breaks, or the node
# or the leader loses its power. Whatever reports success restores, with restic and with Coracle, to a newer database whose sums are right.
. "$TOP/tests/cluster/s3.sh"
. "$TOP/tests/cluster/backups.sh"
rounds=${ROUNDS:-3}
programs=databases-are-backed-up-under-load
own_hosts 6 7 8 9 10
start_s3
options=(--etcd-s3 --etcd-s3-bucket site --etcd-s3-folder a "${S3_OPTIONS[@]}" --etcd-s3-retention 2 --backup-keep-daily 0 --backup-keep-weekly 0)
first_server 6 "${options[@]}"
for n in 7 8; do start_server $n --join "$(address 6)" --token "$(token_on 6 create --role server)" "${options[@]}"; done
add_agent 10 6
eventually_equal 30 3 voters_by 6
key=$WORK/h6/data/pki/secrets.key
for claim in postgresql sqlite; do new_claim $claim 10; done
new_claim copy 6
with_host_programs postgresql postgresql "/srv/$programs/postgresql.sh write"
with_host_programs sqlite sqlite "/usr/bin/python3 /srv/$programs/sqlite.py write /mnt"
declare -A paths successes transactions
for claim in postgresql sqlite; do
  paths[$claim]=$(claim_path $claim 10)
  eventually 120 test -e "${paths[$claim]}/started"
  k annotate pvc $claim coracle.io/backup-schedule=1000h
done

is_under_load() { [ -n "$(find "${paths[$1]}" \( -path '*/pg_wal/0*' -o -name '*-wal' \) -newermt '1 second ago')" ]; }
check_sqlite() { python3 "$TOP/tests/cluster/$programs/sqlite.py" check "$1"; }
check_postgresql() {
  # shellcheck disable=SC2016
  unshare -m -p -i -f --mount-proc sh -ec 'mount --bind "$0" /mnt; mount --bind "$1" /srv; mount --bind "$2" /opt; mount -t tmpfs tmpfs /tmp
    /srv/postgresql.sh check' "$1" "$TOP/tests/cluster/$programs" "$TOP/build/postgresql"
}
describe() { python3 "$TOP/tests/cluster/claim_tree.py" describe-without-holes "$1"; }
check_backup() {  # check_backup CLAIM ID
  local restored=$WORK/h9/out/claims/default/$1 verdict
  rm -rf "$WORK/h9/out"
  restic_in "$(s3_repository a)" "$key" restore "$2" --no-lock --target "$WORK/h9/out"
  backup restore copy "$2" --force
  diff <(describe "$restored") <(describe "$(claim_path copy 6)")
  verdict=$("check_$1" "$restored" | tail -n 1)
  contains "backup $2 of $1" "$verdict" "consistent after"
  [ "${verdict##* }" -gt "${transactions[$1]:-0}" ] || fail "backup $2 of $1 is not newer than the one before"
  transactions[$1]=${verdict##* }
  successes[$1]=$((${successes[$1]:-0} + 1))
}
power_cycle() {  # power_cycle N start_server|start_agent [OPTIONS...]
  crash "$1"
  boot "$1"
  "$2" "$1" "${@:3}"
}
break_link() {
  filter 9 "drop" "drop"
  sleep 3
  mend 9
}
uploaded() { awk '$1 == "p9:" {print $10}' /proc/net/dev; }
has_uploaded() { [ "$(uploaded)" -ge "$1" ] || ! jobs -pr | grep -qx "${commands[0]}\|${commands[1]}"; }

for round in $(seq "$rounds"); do
  SERVERS="6 7 8" settle
  for claim in postgresql sqlite; do eventually 120 is_under_load $claim; done
  leader=$(SERVERS="6 7 8" leader)
  tc qdisc replace dev p9 root tbf rate 10mbit burst 16kb latency 400ms
  commands=() fault_at=$(($(uploaded) + RANDOM * 30))
  for claim in postgresql sqlite; do
    on "$(SERVERS="6 7 8" one_other_than "$leader")" backup now $claim > "$WORK/h9/$claim.report" 2>&1 &
    commands+=($!)
  done
  eventually 120 has_uploaded $fault_at
  case $((round % 3)) in
    1) break_link ;;
    2) power_cycle 10 start_agent ;;
    0) power_cycle "$leader" start_server "${options[@]}" ;;
  esac
  wait "${commands[@]}" || true  # The reports say which have succeeded.
  tc qdisc del dev p9 root
  SERVERS="6 7 8" settle
  for claim in postgresql sqlite; do
    sed "s/^/round $round: /" "$WORK/h9/$claim.report"
    id=$(sed -n "s|^backup \([0-9a-f]*\) of claim default/$claim:.*|\1|p" "$WORK/h9/$claim.report")
    [ -z "$id" ] || check_backup $claim "$id"
  done
done
restic_in "$(s3_repository a)" "$key" check --read-data
for claim in postgresql sqlite; do
  echo "${successes[$claim]:-0} of $rounds backups of $claim have succeeded, the last after ${transactions[$claim]:-0} transactions"
  [ "${successes[$claim]:-0}" -ge $((rounds * 9 / 10)) ] || fail "too few backups of $claim have succeeded"
done
