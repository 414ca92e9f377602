#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# postgresql.sh write|check: PostgreSQL from /opt with its data in /mnt, under pgbench or for a check of pgbench's invariants.
set -euo pipefail
[ "$(id -u)" != 0 ] || exec setpriv --reuid nobody --regid nogroup --clear-groups "$0" "$@"
LD_LIBRARY_PATH=$(echo /opt/usr/lib/*-linux-*)
export LD_LIBRARY_PATH PATH=/opt/usr/lib/postgresql/15/bin:/usr/bin PGDATA=/mnt/pg PGHOST=/tmp PGDATABASE=postgres LC_ALL=C
cd /tmp
[ -e /mnt/started ] || initdb --no-sync --data-checksums --wal-segsize 1
rm -f /mnt/pg/postmaster.pid
# Checkpoints are frequent, and the log is soon recycled. So a copy that is not of one instant does not recover.
pg_ctl start -w -t 300 -l /tmp/log -o "-k /tmp -h '' -c shared_buffers=4MB -c max_wal_size=4MB -c min_wal_size=2MB -c jit=off \
  -c dynamic_shared_memory_type=mmap" > /dev/null || { cat /tmp/log; exit 1; }
if [ "$1" = write ]; then
  [ -e /mnt/started ] || pgbench -i -q
  pgbench -n -t 10
  touch /mnt/started
  echo CHECKPOINT > /tmp/checkpoint
  exec pgbench -n -c 4 -R 150 -T 86400 -b tpcb-like@20 -f /tmp/checkpoint
fi
trap 'pg_ctl stop -m immediate > /dev/null' EXIT
psql -qAt -v ON_ERROR_STOP=1 << 'END'
CREATE EXTENSION amcheck;
SELECT bt_index_check('pgbench_accounts_pkey', true), bt_index_check('pgbench_tellers_pkey', true);
SELECT CASE WHEN sum(delta) = ALL (VALUES ((SELECT sum(abalance) FROM pgbench_accounts)), ((SELECT sum(tbalance) FROM pgbench_tellers)),
  ((SELECT sum(bbalance) FROM pgbench_branches))) AND (SELECT count(*) FROM pgbench_accounts) = 100000
  THEN 'consistent after ' || count(*) ELSE 'wrong sums' END FROM pgbench_history;
END
