# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# shellcheck disable=SC2154  # open_fixture.sh sets $old
# What release 0.2.0 (22a0b3ce) has uploaded is listed, verified and restored. Retention removes it only behind newer backups.
# needs IPv4: the data of earlier releases has it
FIXTURE_NAME=22a0b3ce . "$TOP/tests/upgrade/setup.sh"
. "$TOP/tests/upgrade/extras.sh"
. "$TOP/tests/cluster/backups.sh"
# shellcheck disable=SC2034  # open_fixture.sh reads it
AGENT_OPTIONS=(--pod-manifest-path /run/data/static "${DEVICE_OPTION[@]}")
. "$TOP/tests/upgrade/open_fixture.sh"
mkdir "$old/s3"
tar -C "$old/s3" -xzf "$TOP/tests/upgrade/s3-of-release-22a0b3ce.tar.gz"
bucket=$WORK/h6/bucket
cp -r "$old/s3/bucket" "$bucket"
start_directory_s3 6 "$bucket"
stop_daemon 6
start_server 6 "${DIRECTORY_S3_OPTIONS[@]}" --etcd-s3-retention 1 --backup-keep-daily 0 --backup-keep-weekly 0
eventually 20 is_ready 6
old_files() { find "$bucket" -type f -path "*/$1/*.backup*" | wc -l; }

# The state has a newer backup, and the claim has none.
eventually 20 backup now
equal "the old objects of the state" "$(old_files state)" 0
equal "the old objects of the claim" "$(old_files claims)" 3
mapfile -t ids < <(backups_of files)
contains "the verification" "$(backup verify latest)" "of claim default/files decrypted"
backup restore files "${ids[0]}" --force
describe_tree "$(claim_directory)" | diff "$old/claim.tree" -
backup restore files --force
describe_tree "$(claim_directory)" | diff "$old/s3/claim.tree" -

head=$(echo "$bucket"/claims/default/files/*-"${ids[1]}".backup)
for object in "$head" "$bucket/parts/${head#"$bucket/"}/0"; do
  cp "$object" "$WORK/h6/intact"
  truncate -s -37 "$object"
  refuses "is damaged" backup verify "${ids[1]}"
  cp "$WORK/h6/intact" "$object"
done
renamed=${head/files\/0/files\/1}
cp "$head" "$renamed"
refuses "was renamed" on 6 backup verify "s3://b/${renamed#"$bucket/"}"
rm "$renamed"

backup now files
equal "the old objects of the claim behind a newer backup" "$(old_files claims)" 0

# A site that has gone back to that release has objects of both formats, and the times order them.
later=$(echo "$old"/s3/bucket/state/*.backup | sed 's/-20..\(....T\)/-2199\1/')
install -D "$old"/s3/bucket/state/*.backup "$bucket/state/${later##*/}"
contains "the newest backup of the state" "$(backup list | grep 'cluster state' | tail -n 1)" " 2199-"

stop_daemon 6
rm -r "$WORK/h6/data/store" "${bucket:?}"/*
cp -r "$old"/s3/bucket/* "$bucket"
host 6 "$CORACLE" restore s3://b --data-dir "$WORK/h6/data" "${DIRECTORY_S3_OPTIONS[@]}"
start_server 6
whole restored
