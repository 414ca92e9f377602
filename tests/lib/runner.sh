# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The library that every runner sources first. It brings the counting (tools/report.sh), the cases (cases.sh), the namespaces
# (world.sh) and the assertions (tests/kubectl/lib.sh). A typical runner calls use_build, select_cases, begin_suite and run_cases.
TOP=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
RUNNER=("$0" "$@")
export TOP PYTHONDONTWRITEBYTECODE=1
# A version manager's wrapper takes several times as long to start as Python itself.
[[ $(command -v python3) != */shims/* ]] || PATH=$(python3 -c 'import os, sys; print(os.path.dirname(sys.executable))'):$PATH
. "$TOP/tests/lib/world.sh"
. "$TOP/tests/kubectl/lib.sh"

use_build() {  # use_build DIRECTORY: absolute, or relative to the top of the tree
  BUILD_DIR=$(cd "$TOP" && cd "$1" && pwd)
  export BUILD_DIR
}

# A runner defines this to download or build what it needs, because its namespaces have no network.
prepare_suite() { :; }

unpack_from_debian_12() {  # unpack_from_debian_12 DIRECTORY PACKAGE...: below build
  "$TOP/tools/debian_unpack.sh" bookworm "$(dpkg --print-architecture)" "$TOP/build/$1" "${@:2}"
}

# A tool that cannot be fetched is reported by the cases that need it.
fetch_tools_of_cases() {
  "$TOP/tools/clients.sh"
  ! cases_need 'prom\(tool\|etheus\)' || "$TOP/tools/prometheus.sh" || echo "Prometheus is missing" >&2
  ! cases_need traefik || "$TOP/tools/traefik.sh" || echo "Traefik is missing" >&2
  ! cases_need weed || "$TOP/tools/seaweedfs.sh" || echo "SeaweedFS is missing" >&2
  ! cases_need restic || unpack_from_debian_12 restic 'restic!' || echo "restic is missing" >&2
  ! cases_need pgbench || unpack_from_debian_12 postgresql postgresql-15 || echo "PostgreSQL is missing" >&2
  ! cases_need mkfs.xfs || unpack_from_debian_12 xfsprogs xfsprogs || echo "xfsprogs are missing" >&2
  ! cases_need real-rauc || unpack_from_debian_12 rauc rauc libubootenv-tool efibootmgr dbus-daemon || echo "RAUC is missing" >&2
  ! cases_need go-tls-server || "$TOP/tests/tls/build.sh" || echo "Go is missing" >&2
  ! cases_need cosign || "$TOP/tools/cosign.sh" || echo "cosign is missing" >&2
  ! cases_need oidc-provider || "$TOP/tools/oidc_provider.sh" || echo "oidc-provider is missing" >&2
  ! cases_need trixie-containerd || "$TOP/tools/debian_unpack.sh" trixie "$(dpkg --print-architecture)" "$TOP/build/containerd-13" 'containerd!' ||
    echo "Debian 13's containerd is missing" >&2
  ! cases_need containerd || "$TOP/tools/image_tools.sh" peers cni || echo "containerd is missing" >&2
  ! cases_need cni-plugins || "$TOP/tools/image_tools.sh" cni || echo "the CNI plugins are missing" >&2
  ! cases_need wireguard || "$TOP/tools/image_tools.sh" wireguard || echo "WireGuard's tools are missing" >&2
  ! cases_need client-node || CLIENT_NODE=$("$TOP/tools/client_node.sh")
  export CLIENT_NODE
}

require_upstream() {  # require_upstream SUITE COUNT: skips the suite if tools/peers.sh has no source for upstream's programs
  [ -n "${UPSTREAM_BIN:-}" ] || compgen -G "$TOP/build/peers/*/complete" > /dev/null || command -v micromamba > /dev/null ||
    skip_suite "$1" "needs upstream's programs (install micromamba, or set UPSTREAM_BIN)" "$2"
}

budget_of() { awk -v name="$1" '$1 == name {print $3}' "$TOP/tools/budgets.txt"; }  # budget_of NAME: its limit

find_helm() { export HELM=${HELM:-$(command -v "$TOP/build/clients/helm" helm | head -n 1 || true)}; }

# begin_suite NAME [COUNT]: starts the runner again in namespaces of its own, and returns there with $WORK at build/test-NAME.
# Without root it skips COUNT tests, by default the selected cases.
begin_suite() {
  if [ -z "${CORACLE_INSIDE:-}" ]; then
    require_root "$1" "${2:-${#CASES[@]}}"
    if [ -n "${CASES_SUITE:-}" ]; then fetch_tools_of_cases; else "$TOP/tools/clients.sh" kubectl; fi
    prepare_suite
    enter_world "${RUNNER[@]}"
  fi
  PATH=${RESTIC_DIRECTORY:-$TOP/build/restic/usr/bin}:$TOP/build/cosign/bin:$PATH:$TOP/build/postgresql/usr/lib/postgresql/15/bin:$TOP/build/xfsprogs/sbin
  PATH=$TOP/build/prometheus/usr/bin:$TOP/build/traefik/bin:$TOP/build/seaweedfs/bin:$TOP/build/image-tools/bin:$PATH  # The machine may have other versions.
  find_helm
  enter_world "test-${WORK_NAME:-$1}"
}

# For suites whose daemons run on the hosts of tests/cluster/hosts.sh.
prepare_for_hosts() {
  ip link del lan0
  make_switch
  "$TOP/tools/demo_image.sh" "$WORK/demo.tar"
}

# These two suit cases that share one server. Other runners define their own.
run_case() {
  cd -P "$CASES_FOLDER/$CASE" || exit
  k create namespace "$NS" > /dev/null
  . ./case.sh
  k delete namespace "$NS" --wait=false > /dev/null
}
after_failure() {
  { kn get pods -o wide || true; kn get events || true; tail -n 25 "$WORK/$CASE.log"; } 2>&1 | tail -n 60
  k delete namespace "$NS" --wait=false > /dev/null 2>&1 || true
}

count_death() {  # count_death WHO LOG
  echo "FAILED: $1 died"
  tail -n 30 "$2" | sed 's/^/    /'
  count_failed
}
check_server_survived() { server_alive || count_death "the server" "$WORK/server.log"; }
check_daemons_survived() {  # check_daemons_survived HOST...
  local n
  for n; do daemon_alive "$n" || count_death "the daemon of h$n" "$WORK/h$n/log"; done
  fail_on_sanitizer_reports "$WORK"/h*/log
}

show_figures() { [ ! -e "$WORK/report.txt" ] || cat "$WORK/report.txt"; }  # what the cases of a benchmark have measured

# run_part LOG COMMAND...: runs a program that has a closing line of its own, and adds its counts to this runner's
run_part() {
  local status=0
  "${@:2}" 2>&1 | tee "$1" | sed -uE '/^skipped [0-9]+: |^[a-z/-]+: [0-9]+ passed, /d' || status=$?
  count_suite "$(basename "$1" .log)" $status "$1"
}
