# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# shellcheck disable=SC2154  # open_fixture.sh sets $old
# Writes s3-of-release-22a0b3ce.tar.gz: the bucket into which the binary $RELEASED has uploaded the cluster of its fixture, with one backup of
# the state and two of a claim. The second is large enough to have a part. Run it with `RELEASE=22a0b3ce tests/upgrade/run.sh BUILD THIS_CASE`.
FIXTURE_NAME=22a0b3ce . "$TOP/tests/upgrade/setup.sh"
. "$TOP/tests/upgrade/extras.sh"
. "$TOP/tests/cluster/backups.sh"
# shellcheck disable=SC2034  # open_fixture.sh reads it
AGENT_OPTIONS=(--pod-manifest-path /run/data/static "${DEVICE_OPTION[@]}")
released . "$TOP/tests/upgrade/open_fixture.sh"
out=$WORK/s3-fixture
start_directory_s3 6 "$out/bucket"
has_uploads() { [ "$(find "$out/bucket/$1" -type f | wc -l)" = "$2" ]; }
restart_with_interval() {
  stop_daemon 6
  released start_server 6 "${DIRECTORY_S3_OPTIONS[@]}" --cluster-backup-interval "$1"
  eventually 20 is_ready 6
}
k label pvc files coracle.io/backup=true
restart_with_interval 1h
eventually 60 has_uploads claims 1
seq 150000 > "$(claim_directory)/more-numbers"
describe_tree "$(claim_directory)" > "$out/claim.tree"
restart_with_interval 10s
eventually 60 has_uploads claims 2
crash 6
find "$out/bucket/state" -type f | sort | sed 1d | xargs -r rm
tar --sort=name --owner=0 --group=0 -C "$out" -c . | gzip -9n > "$TOP/tests/upgrade/s3-of-release-22a0b3ce.tar.gz"
