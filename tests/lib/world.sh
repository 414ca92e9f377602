# SPDX-License-Identifier: GPL-2.0-or-later
# Part of runner.sh, for scripts that need a server of their own. The first call of enter_world re-executes the
# script in fresh network, mount, pid and uts namespaces, so that a run leaves nothing behind and does not meet a cluster
# that this machine may already run. There is no default route in there.

. "$TOP/tools/report.sh"
. "$TOP/tests/lib/cases.sh"

skip_suite() {  # skip_suite SUITE REASON COUNT: ends the script, because the machine lacks something
  count_missing "$2" "$3"
  close_report "$1" || exit 1
  exit 0
}

require_root() {  # require_root SUITE COUNT
  [ "$(id -u)" = 0 ] || skip_suite "$1" "needs root" "$2"
  unshare -m -u -n -p -f --mount-proc true 2> /dev/null || skip_suite "$1" "needs the right to create namespaces" "$2"
}

# The configuration, manifests and images of a Coracle that this machine runs must not reach the tests' daemons, nor its proxy settings.
hide_own_installation() {
  local folder
  for folder in /etc/coracle /usr/lib/coracle /var/lib/coracle; do
    [ ! -d $folder ] || mount -t tmpfs tmpfs $folder
  done
  unset {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY
}

enter_world() {  # enter_world SCRIPT ARGUMENTS...
  if [ -z "${CORACLE_INSIDE:-}" ]; then
    require_root "" 1
    export CORACLE_INSIDE=$$  # of the outer process: names what the kernel shares, such as cgroups
    exec unshare -m -u -n -p -f --kill-child --mount-proc "$@"
  fi
  mount --make-rprivate /
  umount -l /sys/fs/cgroup/unified 2>/dev/null || true  # Debian's crun refuses the hybrid layout
  mount -t tmpfs tmpfs /run
  mount -t tmpfs tmpfs /var/log
  hide_own_installation
  hostname coracle-test
  ip link set lo up
  ip link add name lan0 type bridge
  ip addr add 172.30.0.1/24 dev lan0
  ip link set lan0 up
  export WORK=$TOP/build/$1
  rm -rf "$WORK"; mkdir -p "$WORK"
  export KUBECONFIG=$WORK/kubeconfig CORACLE=$BUILD_DIR/coracle HOME=$WORK CGROUP_PARENT=coracle-test-$CORACLE_INSIDE
  # Measurements are of the shipped program. Builds for other libraries or processors have no test build.
  [[ $1 != test-* ]] || [ ! -d "$BUILD_DIR/test-build" ] || CORACLE=$BUILD_DIR/test-build/coracle
  local found
  found=$("$TOP/tools/kubectl.sh") || exit 1
  mapfile -t KUBECTLS <<< "$found"
  export KUBECTLS_LIST="${KUBECTLS[*]}" KUBECTL=${KUBECTLS[-1]}
  KUBECTL_MINOR=$("$TOP/tools/kubectl.sh" --minor)
  trap 'status=$?; stop_server 2>/dev/null || true; remove_cgroups; close_cases $status || status=1; exit $status' EXIT
}
