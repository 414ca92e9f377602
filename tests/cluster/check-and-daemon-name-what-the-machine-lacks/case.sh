# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# `coracle check` names the one cause of a failure and ends with a container. The daemon refuses Pods while crun lacks libcap.
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
card=$WORK/h6/card crun=$WORK/h6/crun
mkdir "$card"
check() { host 6 "$CORACLE" check "$@" 2>&1 && echo "status=0" || echo "status=$?"; }
expect_lines() {  # expect_lines OUTPUT PATTERN...
  local pattern
  for pattern in "${@:2}"; do grep -qE "$pattern" <<< "$1" || fail "no line matches '$pattern' in: $1"; done
}
wrap_crun() {  # wrap_crun SED_SCRIPT_FOR_THE_VERSION [COMMAND_FOR_THE_REST]
  # shellcheck disable=SC2016  # the wrapper expands its arguments
  printf '#!/bin/sh\nif [ "$1" = --version ]; then %s --version | sed "%s"; else %s "$@"; fi\n' \
    "$(command -v crun)" "$1" "${2:-exec $(command -v crun)}" > "$crun.new"
  chmod +x "$crun.new"
  mv "$crun.new" "$crun"
}

host 6 mount -t tmpfs card "$card"
expect_lines "$(check --data-dir "$card/data")" 'persistent data-dir +limited .*volatile' '^container +ok' ' 0 missing' status=0
equal "files that are left" "$(host 6 ls -A "$card")" ""
host 6 mount -o remount,ro "$card"
expect_lines "$(check --data-dir "$card/data")" 'writable data-dir +MISSING .*read-only' ' 1 missing' status=1
expect_lines "$(check --data-dir /etc/passwd)" 'set data-dir to a directory' status=1
# ramfs has no extended attributes.
host 6 mount -t ramfs card "$card"
expect_lines "$(check --data-dir "$card/data")" '^extended attributes +limited .*replace a directory' \
  '^file capabilities +limited +EXT4_FS_SECURITY .*no images with file capabilities'
expect_lines "$(check --data-dir "$WORK/h6/data")" '^extended attributes +ok' '^file capabilities +ok' '^list of child processes +ok'
if [ -d /dev/net ]; then host 6 mount -t tmpfs none /dev/net; fi
expect_lines "$(check --data-dir "$WORK/h6/data")" '^TUN devices +limited +TUN .*no VPN' status=0
wrap_crun '' 'echo no such luck >&2; false'
expect_lines "$(check --data-dir "$WORK/h6/data" --crun "$crun")" '^container +MISSING +no such luck' ' 1 missing' status=1
wrap_crun 's/ +CAP//'
expect_lines "$(check --data-dir "$WORK/h6/data" --crun "$crun")" 'crun with libcap +MISSING' ' 1 missing' status=1

host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data"
start_server 6 --crun "$crun"
eventually 20 ks 6 run app --image coracle.local/demo:1 -- sleep 999
state() { ks 6 get pod app -o 'jsonpath={.status.containerStatuses[0].state}'; }
state_has() { [[ $(state) == *"$1"* ]]; }
eventually 20 state_has "built without libcap"
wrap_crun ''
ks 6 delete pod app
ks 6 run app --image coracle.local/demo:1 -- sleep 999
eventually 20 state_has running
