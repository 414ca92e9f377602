# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: setpriv make
# `make run`, `make stop` and `coracle check` without root, in a tree of that user's that has the built programs. Then root adds the node.
own_hosts 6
tree=/run/tree
host 6 sh -ec "mkdir -p $tree/build/release $tree/bin; cp -r '$TOP/Makefile' '$TOP/tools' $tree; cp -L '$KUBECTL' $tree/bin/kubectl
  cp '$CORACLE' '$BUILD_DIR/coracle-shim' $tree/build/release; chown -R nobody $tree"
environment=(env -i "PATH=$tree/bin:/usr/sbin:/usr/bin:/sbin:/bin" "HOME=$tree" "KUBECONFIG=$tree/build/run/admin.kubeconfig")
as_user() { host 6 setpriv --reuid nobody --regid nogroup --clear-groups "${environment[@]}" "$@"; }
as_root() { host 6 "${environment[@]}" HOME=/run "CORACLE_CGROUP_PARENT=$CGROUP_PARENT-h6" "$@"; }
make=(make --no-print-directory -C "$tree" -o coracle)
program=$tree/build/release/coracle

refuses "add --disable-agent" as_user $program check
contains "check" "$(as_user $program check --disable-agent --data-dir $tree/build/run/data)" " 0 missing"
contains "make run" "$(as_user "${make[@]}" run)" "Root would add the node"
as_user kubectl create configmap hello
contains "a second make run" "$(as_user "${make[@]}" run)" "already running"
contains "status" "$(as_user $program status --data-dir $tree/build/run/data --run-dir $tree/build/run --kubeconfig $tree/build/run/admin.kubeconfig)" "quorum: yes"
contains "make stop" "$(as_user "${make[@]}" stop)" "daemon stopped"
! as_user kubectl get configmap hello || fail "the server still answers"
as_user "${make[@]}" stop

contains "make run as root" "$(as_root "${make[@]}" run)" "Hello from Coracle"
as_root kubectl get configmap hello
refuses "run make as that user" as_user "${make[@]}" run
as_root env CORACLE_SHUTDOWN_GRACE_PERIOD=1s "${make[@]}" stop
