# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh.
. "$TOP/tests/large/setup.sh"
CORACLE=$BUILD_DIR/coracle  # not the build for tests, since memory is measured
REAP_ORPHANS=1
# With the defaults, the audit log and the backups would take days to reach their limits.
export CORACLE_AUDIT_LOG_MAXSIZE=1 CORACLE_BACKUP_INTERVAL=2m CORACLE_BACKUP_RETENTION=2
