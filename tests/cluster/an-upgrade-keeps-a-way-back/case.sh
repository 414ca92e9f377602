# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The first start on the data of the last release takes a backup, and later starts take none. Data of a newer format are
# refused by name and stay as they are. The suite `upgrade` restores the backup with the release's own binary.
# needs IPv4: the data of earlier releases has it
FIXTURE_NAME=22a0b3ce . "$TOP/tests/upgrade/setup.sh"
. "$TOP/tests/cluster/damage.sh"
own_hosts 6
old=$WORK/$CASE.fixture data=$WORK/h6/data
mkdir "$old"
tar --xattrs --xattrs-include='*' --numeric-owner -C "$old" -xpzf "$FIXTURE"
cp -a "$old/h6/data" "$WORK/h6/"
mkdir "$data/rollback"  # as that release left it after its own upgrade
use_fixed_data_path 6
export KUBECONFIG=$old/kubeconfig
start_server 6
eventually 20 is_ready 6
backup=$(echo "$data"/backups/h6_upgrade-*.backup)
cmp -n 12 "$old/state.backup" "$backup"
test ! -e "$data/rollback"
ks 6 create configmap later
host 6 "$CORACLE" backup "$WORK/h6/newer.backup" --run-dir /run/coracle
stop_daemon 6

mv "$data/store" "$data/store.newer"
contains restore "$(host 6 "$CORACLE" restore "$backup" --data-dir "$data")" "restored the CAs"
start_server 6
eventually 20 is_ready 6
ks 6 -n shop get secret page only-in-the-log
refuses NotFound ks 6 get configmap later
equal "the backups" "$(echo "$data"/backups/h6_upgrade-*)" "$backup"
stop_daemon 6

set_format() {  # set_format FILE: to 9
  python3 - "$1" << 'END'
import json, sqlite3, struct, sys
def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF
path = sys.argv[1]
if path.endswith(".db"):
    with sqlite3.connect(path) as database:
        database.execute("UPDATE meta SET v = 9 WHERE k = 1")
    database.close()
elif path.endswith(".json"):
    open(path, "w").write(json.dumps({"format": 9, "release": "7.0.0"}))
else:
    with open(path, "r+b") as file:
        head = bytearray(file.read(512))
        struct.pack_into("<I", head, 8 if path.endswith(".backup") else 16, 9)
        if not path.endswith(".backup"):
            struct.pack_into("<I", head, 0, crc32c(head[4:]))
        file.seek(0)
        file.write(head)
END
}
digests() { (cd "$data/store" && sha256sum state.db log/* && ls); }
for trial in "format.json:data format 9 of Coracle 7.0.0" "store/state.db:the database has format 9" "store/log/0:the log has format 9"; do
  file=$data/${trial%%:*}
  cp "$file" "$WORK/h6/intact"
  set_format "$file"
  before=$(digests)
  : > "$WORK/h6/log"
  launch 6 server
  eventually 10 has_exited 6
  contains log "$(cat "$WORK/h6/log")" "${trial#*:}"
  equal "the store" "$(digests)" "$before"
  cp "$WORK/h6/intact" "$file"
done
set_format "$WORK/h6/newer.backup"
refuses "the backup has format 9" host 6 "$CORACLE" backup verify "$WORK/h6/newer.backup" --data-dir "$data"
