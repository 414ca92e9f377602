# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A runtime that cannot run, a backup that cannot be written and a webhook that cannot be called.
. "$TOP/tests/cluster/static_pods.sh"
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
at=$WORK/h6
metric() { k get --raw /metrics | grep -F -- "$1"; }
health() { host 6 "$CORACLE" health --run-dir /run/coracle; }
# shellcheck disable=SC2016
printf '#!/bin/sh\n[ "$1" = --version ] || [ ! -e %s/broken ] || { echo "missing library" >&2; exit 127; }\nexec %s "$@"\n' \
  "$at" "$(command -v crun)" > "$at/crun"
chmod +x "$at/crun"
touch "$at/broken" "$at/stick"
import_demo 6
start_server 6 --crun "$at/crun" --backup-interval 2s --backup-dir "$at/stick/backups" --log-level error
eventually 20 is_ready 6
refuses 'container' health
eventually_equal 20 ContainerRuntimeFailed node_condition 6 Ready reason
contains "the condition" "$(node_condition 6 Ready message)" "missing library"
refuses 'cannot start a container' health

eventually_equal 20 True node_condition 6 BackupFailed
metric 'coracle_node_problem{condition="BackupFailed"} 1'
eventually 10 has_warning DaemonError 'scheduled backup failed'
metric 'coracle_problems_total{level="error",problem="daemon: scheduled backup failed"}'
rm "$at/stick" "$at/broken"
eventually_equal 20 False node_condition 6 BackupFailed
metric coracle_backup_last_success_timestamp_seconds
eventually 40 health

k apply -f - << END
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: policy}
webhooks:
- {name: policy.example.com, clientConfig: {service: {namespace: default, name: policy}}, failurePolicy: Ignore, sideEffects: None,
  admissionReviewVersions: [v1], rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [secrets]}]}
END
k create secret generic unchecked
metric 'apiserver_admission_webhook_fail_open_count{name="policy.example.com",type="validating"} 1'
eventually 10 has_warning DaemonWarning 'ignored by failurePolicy'

# A node's text stays text, and a kubeconfig that cannot work says why.
k patch node h6 --subresource status -p '{"status": {"conditions": [{"type": "OddPressure", "status": "True", "message": "a\u001b[2J\nb"}]}}'
contains "the status" "$(on 6 status)" 'OddPressure: : a [2J b'
contains "the warning" "$(on 6 kubeconfig --server https://198.51.100.1:6443 2>&1 > /dev/null)" tls-san

# The runtime breaks while the node runs.
touch "$at/broken"
k run late --image=coracle.local/demo:1 -- sleep 1000
eventually_equal 40 ContainerRuntimeFailed node_condition 6 Ready reason
