# SPDX-License-Identifier: GPL-2.0-or-later
# Alert rules for Prometheus; see docs/monitoring.md. Only the first two depend on the names of the jobs.
groups:
- name: coracle
  rules:
  - alert: CoracleTargetDown
    expr: up{job=~"apiserver|kubelet"} == 0
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} cannot be scraped."}
  - alert: CoracleNoServerReady
    expr: absent(up{job="apiserver"} == 1)
    for: 5m
    labels: {severity: critical}
    annotations: {summary: "No API server can be scraped."}
  - alert: CoracleNoLeader
    expr: etcd_server_has_leader == 0
    for: 1m
    labels: {severity: critical}
    annotations: {summary: "{{ $labels.instance }} knows no leader and takes no writes."}
  - alert: CoracleMemberDown
    expr: coracle_raft_member_active == 0
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "The leader does not hear from server {{ $labels.member }}."}
  - alert: CoracleFrequentElections
    expr: increase(etcd_server_leader_changes_seen_total[15m]) >= 4
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} sees frequent elections."}
  - alert: CoracleSlowDisk
    expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[10m])) > 0.5
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "Syncs of the log on {{ $labels.instance }} are slow enough to cause elections."}
  - alert: CoracleStoreNearlyFull
    expr: etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes > 0.8
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "The store on {{ $labels.instance }} is over 80 % full."}
  - alert: CoracleStoreReadOnly
    expr: coracle_store_read_only == 1
    for: 2m
    labels: {severity: critical}
    annotations: {summary: "The store on {{ $labels.instance }} has a full or failed disk."}
  - alert: CoracleStoreDamaged
    expr: increase(coracle_store_damaged_reads_total[1h]) > 0
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} has read a row with a wrong checksum."}
  - alert: CoracleApiErrors
    expr: sum by (instance) (rate(apiserver_request_total{code=~"5.."}[10m])) / sum by (instance) (rate(apiserver_request_total[10m])) > 0.05
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "Over 5 % of the requests to {{ $labels.instance }} fail."}
  - alert: CoraclePodsUnschedulable
    expr: scheduler_pending_pods{queue="unschedulable"} > 0
    for: 15m
    labels: {severity: warning}
    annotations: {summary: "Some Pods fit on no node."}
  - alert: CoracleControllerFailing
    expr: increase(workqueue_retries_total[5m]) >= 4
    for: 15m
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.name }} keeps failing."}
  - alert: CoracleCertificateExpiring
    expr: coracle_certificate_expiration_timestamp_seconds - time() < 7 * 86400
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within a week."}
  - alert: CoracleDataDiskFailing
    expr: coracle_data_disk_failing == 1
    for: 2m
    labels: {severity: critical}
    annotations: {summary: "The data disk of {{ $labels.instance }} takes no writes."}
  - alert: CoracleDataDiskNearlyFull
    expr: coracle_data_disk_available_bytes / coracle_data_disk_size_bytes < 0.15
    for: 15m
    labels: {severity: warning}
    annotations: {summary: "The data disk of {{ $labels.instance }} is over 85 % full."}
  - alert: CoracleFlashWear
    expr: rate(coracle_data_disk_written_bytes_total[6h]) * 86400 > 10e9
    for: 15m
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} writes over 10 GB a day to its data disk."}
  - alert: CoracleServiceRulesFailing
    expr: increase(kubeproxy_sync_proxy_rules_nftables_sync_failures_total[5m]) > 0
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} cannot apply the Service rules."}
  - alert: CoracleDnsFailing
    expr: sum by (instance) (rate(coredns_dns_responses_total{rcode="SERVFAIL"}[10m])) / sum by (instance) (rate(coredns_dns_responses_total[10m])) > 0.05
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "Over 5 % of the DNS queries on {{ $labels.instance }} fail."}
  - alert: CoracleProblemLogged
    # A counter appears with its first problem, which increase() does not see.
    expr: increase(coracle_problems_total[30m]) > 0 or (coracle_problems_total unless coracle_problems_total offset 30m)
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.instance }} has logged \"{{ $labels.problem }}\"; see the Events of its Node."}
  - alert: CoracleServerShortOfMemory
    expr: coracle_node_problem{condition=~"MemoryShort|ControllersPaused"} == 1
    for: 1m
    labels: {severity: critical}
    annotations: {summary: "{{ $labels.instance }} has the condition {{ $labels.condition }}. Delete the objects that the condition of its Node names."}
  - alert: CoracleNodeProblem
    expr: coracle_node_problem{condition!~"MemoryShort|ControllersPaused"} == 1
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "The Node of {{ $labels.instance }} has the condition {{ $labels.condition }}."}
  - alert: CoracleWebhookSkipped
    expr: >-
      increase(apiserver_admission_webhook_fail_open_count[30m]) > 0
      or (apiserver_admission_webhook_fail_open_count unless apiserver_admission_webhook_fail_open_count offset 30m)
    labels: {severity: warning}
    annotations: {summary: "Requests pass unchecked, because the webhook {{ $labels.name }} cannot be called."}
  - alert: CoracleClaimNotReplicated
    expr: min by (namespace, persistentvolumeclaim) (coracle_replica_in_sync) == 0
    for: 15m
    labels: {severity: warning}
    annotations: {summary: "The claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} would not survive the loss of a node."}
  - alert: CoracleClaimSuspended
    expr: max by (namespace, persistentvolumeclaim) (coracle_replica_suspended) == 1
    for: 1m
    labels: {severity: critical}
    annotations: {summary: "Writes to the claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} are suspended."}
  - alert: CoracleUpdateStopped
    expr: max by (plan) (coracle_update_plan_phase{phase="Stopped"}) == 1
    labels: {severity: warning}
    annotations: {summary: "The update {{ $labels.plan }} has stopped; `coracle update status` says why."}
  - alert: CoracleUpdateWaiting
    expr: max by (plan) (coracle_update_plan_phase{phase=~"Pending|Waiting"}) == 1
    for: 1d
    labels: {severity: info}
    annotations: {summary: "The update {{ $labels.plan }} has waited for a day; `coracle update status` says why."}
