#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make suite NAME=budget`: one line a budget, `name value unit limit ok|OVER`; fails if one is over. Limits: tools/budgets.txt.
# Usage: budget.sh BUILD [--untimed]. `make test` passes --untimed, which leaves out what depends on the machine's load or
# takes a minute: the boot time and the idle figures.
set -euo pipefail
. "$(dirname "$0")/../tests/lib/runner.sh"
use_build "$1"
timed=yes
[ "${2:-}" != --untimed ] || timed=
if [ -z "${CORACLE_INSIDE:-}" ]; then
  require_root budget "$(grep -cE "^(node|shim)\.$([ $timed ] || echo '(size|rss|pss)')" "$TOP/tools/budgets.txt")"
  "$TOP/tools/clients.sh"
  enter_world "$0" "$@"
fi
enter_world budget
watch_substitutions "$WORK/substitutions"
. "$TOP/tests/bench/measure.sh"

report() {  # report NAME VALUE
  local limit unit verdict=ok
  substitutions_succeeded "$1"
  read -r unit limit <<< "$(awk -v n="$1" '$1 == n {print $2, $3}' "$TOP/tools/budgets.txt")"
  [[ $2 =~ ^[0-9]+$ && $limit =~ ^[0-9]+$ ]] || fail "$1: cannot compare '$2' with the limit '$limit'"
  if [ "$2" -le "$limit" ]; then count_passed; else count_failed; verdict="OVER (FAILED)"; fi
  printf '%-20s %8d %-9s %8d  %s\n' "$1" "$2" "$unit" "$limit" "$verdict"
}

# The daemon returns freed memory a moment after its work. The lowest of several samples does not depend on when that is.
settled_rss() {  # settled_rss PID
  for _ in $(seq 25); do rss "$1"; sleep 0.2; done | sort -n | sed -n 1p
}

median_boot_ms() {
  for _ in 1 2 3 4 5; do boot_ms; stop_server; done > "$WORK/boot-times"
  sort -n "$WORK/boot-times" | sed -n 3p
}

strip -o "$WORK/stripped" "$BUILD_DIR/coracle"
report node.size $(($(stat -c %s "$WORK/stripped") / 1024))
report shim.size $((($(stat -c %s "$BUILD_DIR/coracle-shim") + 1023) / 1024))

[ ! $timed ] || own_disk "$WORK/data" 512
start_server; stop_server  # the second start is the warm one
[ ! $timed ] || report node.boot "$(median_boot_ms)"
start_server
server=$(cat "$WORK/server.pid")
if [ $timed ]; then
  sleep 12  # for the work that follows a start
  sync -f "$WORK/data"  # what the start wrote may still be in the journal's open transaction, or in the page cache
  cpu=$(ticks "$server") wakes=$(switches "$server") sectors=$(sectors)
  sleep 60
  report node.idle.cpu $((($(ticks "$server") - cpu) * 1000 / (60 * $(getconf CLK_TCK))))
  report node.idle.wakeups $((($(switches "$server") - wakes) / 60))
  report node.idle.writes $((($(sectors) - sectors) / 2))
fi

scale() {  # scale PODS
  k scale deployment/idle --replicas="$1" > /dev/null
  eventually_equal 30 "$1" k get deployment/idle -o 'jsonpath={.status.readyReplicas}'
}
# RSS counts only the code that has run, so the server first does what a user would ask of it. The chart adds a tenth Pod.
use_ordinarily() {
  k expose deployment idle --port=80
  k describe nodes,deployments,services,pods
  equal logs "$(k logs deployment/idle 2> /dev/null)" started
  contains exec "$(k exec deployment/idle -- nslookup -type=a idle.default.svc.cluster.local)" "Name:"
  "$HELM" create "$WORK/chart"
  sed -i 's|imagePullPolicy:.*|&\n          command: [sh, -c, "echo page > /www/index.html; exec httpd -f -h /www"]|' \
    "$WORK/chart/templates/deployment.yaml"
  "$HELM" install web "$WORK/chart" --set-string image.repository=coracle.local/demo,image.tag=1 --wait --timeout 120s
} > "$WORK/use.log"
shims_pss() {  # shims_pss PODS: the sum over their shims
  local pid total=0
  equal "shims" "$(pgrep -cx coracle-shim)" "$1"
  for pid in $(pgrep -x coracle-shim); do total=$((total + $(pss "$pid"))); done
  echo $total
}
"$TOP/tools/demo_image.sh" "$WORK/demo.tar"
"$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/data" --run-dir "$WORK/run" > /dev/null
k create deployment idle --image=coracle.local/demo:1 --replicas=0 -- sh -c 'echo started; exec sleep 100000' > /dev/null
scale 9
find_helm
if [ -n "$HELM" ]; then use_ordinarily; else scale 10; fi
daemon_10=$(settled_rss "$server") shims_10=$(shims_pss 10)
if [ -n "$HELM" ]; then
  report node.rss "$daemon_10"
  report node.rss.anonymous "$(awk '/^RssAnon/ {print $2}' "/proc/$server/status")"
else
  count_missing "needs Helm 4 (put it on the PATH, or install micromamba)" 2
fi
report shim.pss $((shims_10 / 10))

# All that one more Pod adds beside its workload: the daemon's growth and a shim. The first Pods also load code, once.
scale $(($(k get deployment/idle -o 'jsonpath={.spec.replicas}') + 20))
daemon_30=$(settled_rss "$server") shims_30=$(shims_pss 30)
report node.rss.pod $(((daemon_30 - daemon_10 + shims_30 - shims_10) / 20))
close_report budget
