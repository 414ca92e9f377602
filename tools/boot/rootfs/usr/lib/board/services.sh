#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# services.sh start|stop: runs the scripts of /etc/init.d in the order of their names, or in reverse to stop.
if [ ! -e /run/partitions-mounted ]; then
  [ "$1" = stop ] || echo "No service is started, because the boot or the data partition could not be mounted."
  exit 1
fi
order=""
[ "$1" = start ] || order=-r
for script in $(printf '%s\n' /etc/init.d/S* | sort $order); do "$script" "$1"; done
[ "$1" = stop ] || touch /run/services-started
