# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Builds the recommended cluster, and then uses it for the two pages about repairs.
power_on 1 2 3 4 5 9
install_on 1 2 3 4 5
START_IN=$TOP ssh laptop make install > /dev/null
run_page docs/three-node-cluster.md
laptop=$WORK/h9/home
export KUBECONFIG=$laptop/coracle.kubeconfig
contains "the laptop's backup" "$(ssh gw2 coracle backup verify "$laptop/state.backup" --secrets-key "$laptop/secrets.key")" "decrypts it"
equal "warnings about peers after joins and a restart" "$(grep -h '^[WE] peer: ' "$WORK"/h[123]/log || true)" ""

# gw3 dies with a Pod on it, and a blank device is ready to replace it.
ssh laptop "kubectl run stranded --image=busybox:1.36 --overrides '{\"spec\": {\"nodeName\": \"gw3\"}}' -- sleep 1000"
ssh laptop kubectl wait --for=condition=Ready pod/stranded --timeout=120s
run_page docs/remote.md
contains "the plugin" "$(ssh laptop kubectl coracle member list)" gw3
contains "its completion" "$(ssh laptop kubectl_complete-coracle member re)" remove
run_page docs/troubleshooting.md
contains "what was collected" "$(tar -xzOf "$laptop/support.tar.gz" ./coracle-support/cluster/status.txt)" "quorum: yes"
debug_output() { ssh laptop 'kubectl get pods -o name | grep node-debugger | xargs kubectl logs' | grep /var/lib/coracle; }
eventually 20 debug_output
crash 3
BOARD=2 power_on 3
install_on 3
eventually 30 ssh laptop kubectl --request-timeout=5s get deployment web
run_page docs/recovery.md
equal "voters after the replacement" "$(ssh gw3 coracle member list | grep -c ' voter')" 3
