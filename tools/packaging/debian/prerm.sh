#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Removal stops the daemon and the Pods, which nothing could stop afterwards. An upgrade stops nothing.
set -e
[ "$1" = remove ] && [ -z "${DPKG_ROOT:-}" ] || exit 0
# In a chroot, the network links and nftables rules are the host's.
if ischroot; then exit 0; fi

stop_pods() (
  set -a  # the service's environment may name another configuration file or data directory
  [ ! -r /etc/default/coracle ] || . /etc/default/coracle
  coracle stop
)
# A failure must not make the package impossible to remove.
stop_pods || echo "coracle: cannot stop the Pods of this node: any that are running will end at the next reboot" >&2

# Only now, because the daemon serves DNS and the API to the Pods while they stop.
if [ -d /run/systemd/system ]; then deb-systemd-invoke stop coracle.service coracle-pods.service || true; fi
