# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2016
# boards: qemu-x86_64
# packages: postgresql-15 postgresql-client-15
# needs: weed
MEMORY=256
. "$TOP/tests/replication/lib.sh"
debian=$TOP/build/debian/boot-tests bin=/usr/lib/postgresql/15/bin
mkdir -p files/{lib/x86_64-linux-gnu,lib64}
(cd "$debian" && cp -a --parents .$bin/{postgres,initdb,psql} .${bin%/*}/lib/{plpgsql,dict_snowball}.so usr/share/postgresql/15 "$OLDPWD/files")
LD_LIBRARY_PATH=$debian/usr/lib/x86_64-linux-gnu ldd files$bin/* | awk '$2 == "=>" {print $3}' | sort -u | xargs cp -Lt files/lib/x86_64-linux-gnu
cp -L /lib64/ld-linux-x86-64.so.2 files/lib64
cat > files/start << END
[ -e /data/db ] || { rm -rf /data/new && $bin/initdb -N -A trust --wal-segsize 1 /data/new && sync && mv /data/new /data/db && sync; } || exit
exec $bin/postgres -D /data/db -k /tmp -c shared_buffers=8MB -c recovery_init_sync_method=syncfs
END
IMAGE_FILES=$PWD/files "$TOP/tools/demo_image.sh" postgres.tar coracle.local/postgres:15

# SeaweedFS runs on this machine, in a mount namespace of its own.
address() { echo 172.30.0.1; }
url_host() { address; }
host() { unshare -m "${@:2}"; }
mkdir -p "$WORK/h9/data"
. "$TOP/tests/cluster/s3.sh"
start_s3
s3_settings() {
  printf 'etcd-s3%s\n' ': true' "-endpoint: $S3_HOST:8333" '-insecure: true' '-bucket: site' '-access-key: gateway-id' "-secret-key: $S3_SECRET"
}

IMAGES=$PWD/postgres.tar start_boards
new_claim data 96Mi
deploy data coracle.local/postgres:15 '[sh, /start]'
sql() { k exec data-0 -- $bin/psql -h /tmp postgres -Atqc "$1"; }
await sql 'create table if not exists readings (id int primary key)'
await is_protected

echo "== the power is cut while rows are committed"
talk_to "$third"
seq 100000 | sed 's/.*/insert into readings values (&) returning id;/' > inserts
"$KUBECTL" exec -i data-0 -- $bin/psql -h /tmp postgres -Atq < inserts > committed &
client=$!
await grep -qx 200 committed
board cut "$primary"
cut_at=$SECONDS
await prints Primary role_of "$secondary"
await sql 'select 1'
failover=$((SECONDS - cut_at))
kill $client || true
rows=$(sort -n committed | tail -n 1)
count() { sql "select count(*) from readings where id <= $rows"; }
equal "the committed rows" "$(count)" "$rows"

echo "== the cluster and the claim go to S3"
sql checkpoint
k label pvc data coracle.io/backup=true
provision "$primary"
{ s3_settings; echo 'backup-interval: 1m'; } >> coracle.yaml
board provision "$primary" coracle.yaml
repair
has_backups() {
  local listed
  listed=$(on 1 'coracle backup list') && [[ $listed == *"cluster state"* && $listed == *default/data* ]]
}
await has_backups
key=$(on 1 'base64 /var/lib/coracle/pki/secrets.key')

echo "== three blank devices"
for n in 1 2 3; do board cut $n; rm -r "device-$n"; board flash $n qemu-x86_64; done
{ echo 'role: server'; s3_settings; } > coracle.yaml
board provision 1 coracle.yaml
power_on 1
wait_until_healthy 1
on 1 "set -e; /etc/init.d/S60coracle stop; rm -r /var/lib/coracle/*; echo '$key' | base64 -d > /tmp/key
  coracle restore s3://site --secrets-key /tmp/key; /etc/init.d/S60coracle start > /dev/null 2>&1"
wait_until_healthy 1
use_server 1
await prints Unavailable replication
refuses "join a second one first" on 1 "coracle volume import data s3://site --to $(node_name 1) --force"
printf '%s\n' 'role: server' "join: $(address_of 1)" "token: $(on 1 'coracle token create --role server')" > coracle.yaml
for n in 2 3; do board provision $n coracle.yaml; power_on $n; done
for n in 2 3; do wait_until_healthy $n; done
await prints Unavailable replication
on 1 'coracle volume ls; coracle volume import data s3://site --force'
await prints "$rows" count
await is_protected
echo "summary: $rows rows; PostgreSQL answered $failover s after the power cut"
