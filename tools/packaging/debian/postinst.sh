#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# The service is neither enabled nor started: its first start creates a cluster unless the configuration names one to join.
# An upgrade restarts a running daemon. Pods keep running, and the new daemon adopts them.
set -e
case $1 in configure | abort-upgrade | abort-remove | abort-deconfigure) ;; *) exit 0 ;; esac

# This records the links that `systemctl enable` makes, so that a purge removes them.
if command -v deb-systemd-helper > /dev/null; then deb-systemd-helper update-state coracle.service > /dev/null || true; fi

if [ -z "${DPKG_ROOT:-}" ] && [ -d /run/systemd/system ]; then
  systemctl --system daemon-reload || true
  if [ "$1" = configure ] && [ -n "${2:-}" ]; then
    deb-systemd-invoke try-restart coracle.service || echo "coracle: cannot restart the daemon: see journalctl -u coracle" >&2
  fi
fi

if [ "$1" = configure ] && [ -z "${2:-}" ]; then
  cat << 'END'
Coracle is installed but not started.
  To create a new cluster:  systemctl enable --now coracle
  To join an existing one:  first set role, join and token in /etc/coracle/config.yaml
END
fi
