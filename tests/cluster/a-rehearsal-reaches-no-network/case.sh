# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: nft
# needs IPv4: the packets that it counts have it
# A backup is restored with --rehearsal beside its cluster. The rehearsed Pods run and reach the API, and the device sends no
# packet, also from a Pod in the host's network, and after a restart and a reboot without the flag.
. "$TOP/tests/cluster/static_pods.sh"
own_hosts 6 7
start_server 6 --api-vip 172.30.0.106
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 ks 6 get serviceaccount default
# shellcheck disable=SC2046
refuses "is not a store that was just restored" host 6 "$CORACLE" server $(common_options 6) --rehearsal
for shares in false true; do
  ks 6 run "host-network-$shares" --image coracle.local/demo:1 \
    --overrides "{\"spec\": {\"nodeName\": \"h7\", \"hostNetwork\": $shares, \"terminationGracePeriodSeconds\": 0}}" \
    -- sh -c "while :; do nc -w 1 $(address 6) 6443 -e true; sleep 0.2; done"
done
host 6 "$CORACLE" backup "$WORK/h7/state.backup" --run-dir /run/coracle
host 6 nft -f - <<< "table ip spare { chain count { type filter hook prerouting priority -400; ip saddr $(address 7) counter; }; }"
packets() { host 6 nft list table ip spare | sed -n 's/.*packets \([0-9]*\).*/\1/p'; }

import_demo 7
contains restore "$(host 7 "$CORACLE" restore "$WORK/h7/state.backup" --secrets-key "$WORK/h6/data/pki/secrets.key" \
  --data-dir "$WORK/h7/data" --rehearsal)" "this is a rehearsal"
rehearsed() { host 7 "$KUBECTL" --kubeconfig "$WORK/h7/kubeconfig" --request-timeout=10s "$@"; }
runs_isolated() {
  local pod
  for pod in host-network-{false,true}; do
    eventually 30 rehearsed exec "$pod" -- nc -w 1 10.43.0.1 443 -e true
    if rehearsed exec "$pod" -- nc -w 1 "$(address 6)" 6443 -e true; then fail "$pod has reached the site"; fi
  done
  equal "packets of the rehearsal" "$(packets)" 0
  equal "its links on the host" "$(host 7 ip -o link show type bridge)" ""
}
start_server 7
runs_isolated
stop_daemon 7
start_server 7
runs_isolated
equal restarts "$(rehearsed get pods -o 'jsonpath={..restartCount}')" "0 0"
crash 7
boot 7
start_server 7
runs_isolated

host 7 "$CORACLE" stop --now --data-dir "$WORK/h7/data" --run-dir /run/coracle --pid-file "$WORK/h7/coracle.pid" --cgroup-parent "$CGROUP_PARENT-h7"
host 7 test ! -e /run/coracle/rehearsal-network
host 7 busybox nc -w 1 "$(address 6)" 6443 -e true
[ "$(packets)" -gt 0 ] || fail "the counter does not see the device"
