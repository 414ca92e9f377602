#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Not even a purge deletes the data directory: it may hold the only copy of a cluster's state and of its volumes.
set -e
if [ "$1" = remove ] && [ -z "${DPKG_ROOT:-}" ] && [ -d /run/systemd/system ]; then systemctl --system daemon-reload || true; fi

if [ "$1" = purge ]; then
  if command -v deb-systemd-helper > /dev/null; then deb-systemd-helper purge coracle.service > /dev/null || true; fi
  if [ -d "${DPKG_ROOT:-}/var/lib/coracle" ]; then echo "coracle: the cluster data in /var/lib/coracle was not removed"; fi
fi
