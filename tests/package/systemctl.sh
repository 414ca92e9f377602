#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Stands in for systemctl in the temporary root of a case. It starts the ExecStart line of the installed unit with the unit's
# environment, and stops only the main process, as KillMode=process does. Every call is appended to /run/systemctl.log.
set -euo pipefail
echo "$*" >> /run/systemctl.log
while [[ $1 == --* ]]; do shift; done
unit=${2:-}
[[ $unit == /* ]] || unit=/usr/lib/systemd/system/${unit%.service}.service

is_active() { [ -s /run/service.pid ] && [ -e "/proc/$(< /run/service.pid)/exe" ]; }

start() {
  local command
  command=$(sed -n 's/^ExecStart=//p' "$unit")
  set -a
  eval "$(sed -n 's/^Environment=//p; s/^EnvironmentFile=-/. /p' "$unit")"
  setsid sh -c "exec $command" < /dev/null >> /var/lib/coracle/journal.log 2>&1 &
  echo $! > /run/service.pid
}

stop() {
  if is_active; then kill "$(< /run/service.pid)"; fi
  while is_active; do sleep 0.05; done
}

case $1 in
  start | stop) "$1" ;;
  try-restart) if is_active; then stop; start; fi ;;
  daemon-reload) ;;
  *) echo "systemctl.sh: $1 is not supported" >&2; exit 1 ;;
esac
