# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Backups to standard output, to what is no file, and into a directory with the backups of another cluster.
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
at=$WORK/h6
start() { start_server 6 "$@"; eventually 20 is_ready 6; }
backup() { host 6 "$CORACLE" backup "$@" --data-dir "$at/data" --run-dir /run/coracle; }
start
head -c 700000 /dev/urandom | base64 -w 0 > "$at/large"
k create secret generic large --from-file="$at/large"
backup - | cat > "$at/streamed.backup"
backup verify "$at/streamed.backup"
to_full_disk() { backup - > /dev/full; }
refuses 'cannot write to standard output' to_full_disk

ln -s streamed.backup "$at/link"
mkfifo "$at/fifo" "$at/other.part"
for target in link fifo other; do refuses 'is not a regular file' backup "$at/$target"; done
equal "the targets" "$(stat -c %F "$at/link" "$at/fifo" | xargs)" "symbolic link fifo"
ln -s data/pki "$at/keys"
for target in data/store/state.db keys/secrets.key; do refuses 'is a file of the data directory' backup "$at/$target"; done
for _ in 1 2; do backup "$at/data/own-backup"; done
refuses 'is not a regular file' backup verify "$at/fifo"
refuses 'cannot be read from standard input' backup verify -

# Closed standard streams.
closed() { host 6 sh -c "exec \"\$@\" $1" sh "$CORACLE" "${@:2}" --run-dir /run/coracle; }
closed '<&- 2>&-' backup "$at/quiet.backup"
backup verify "$at/quiet.backup"
refuses 'cannot write to standard output' closed '>&-' backup -

# A class that the owner has deleted stays away.
k delete storageclass local-path replicated
stop_daemon 6
start
equal "storage classes" "$(k get storageclass -o name)" ""

# The database may still need an old key after many new ones, and so does the backup.
keys() { wc -l < "$at/data/pki/secrets.key"; }
for n in $(seq 2 10); do
  on 6 secrets rotate
  eventually_equal 10 "$n" keys
done
kill_daemon 6
start
k get secret large
backup verify "$at/streamed.backup"

# The same device, reflashed: its schedule leaves the backups of the lost cluster, and what it cannot read.
mkdir "$at/stick"
cp "$at/streamed.backup" "$at/stick/h6-000001-20200101T000000Z.backup"
echo damaged > "$at/stick/h6-000002-20200101T000000Z.backup"
stop_daemon 6
rm -r "$at/data"
start --backup-interval 1s --backup-retention 1 --backup-dir "$at/stick"
eventually 30 grep 'scheduled backup written.*h6-000005' "$at/log"
equal "the first four" "$(cd "$at/stick" && echo h6-00000[1-4]* | sed 's/-20[^ ]*//g')" "h6-000001 h6-000002"
