# SPDX-License-Identifier: GPL-2.0-or-later
# For `promtool test rules`: each alert is silent for healthy series and fires for failing ones.
rule_files: [../../../tools/monitoring/alerts.yaml]
tests:
- interval: 1m
  input_series:
  - {series: 'up{instance="gw1",job="kubelet"}', values: 1x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleTargetDown}]
- interval: 1m
  input_series:
  - {series: 'up{instance="gw1",job="kubelet"}', values: 0x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleTargetDown
    exp_alerts:
    - exp_labels: {instance: gw1, job: kubelet, severity: warning}
      exp_annotations: {summary: "gw1 cannot be scraped."}
- interval: 1m
  input_series:
  - {series: 'up{instance="gw1",job="apiserver"}', values: 1x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleNoServerReady}]
- interval: 1m
  input_series:
  - {series: 'up{instance="gw1",job="apiserver"}', values: 0x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleNoServerReady
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations: {summary: "No API server can be scraped."}
- interval: 1m
  input_series:
  - {series: 'etcd_server_has_leader{instance="gw1"}', values: 1x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleNoLeader}]
- interval: 1m
  input_series:
  - {series: 'etcd_server_has_leader{instance="gw1"}', values: 0x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleNoLeader
    exp_alerts:
    - exp_labels: {instance: gw1, severity: critical}
      exp_annotations: {summary: "gw1 knows no leader and takes no writes."}
- interval: 1m
  input_series:
  - {series: 'coracle_raft_member_active{instance="gw1",member="gw2"}', values: 1x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleMemberDown}]
- interval: 1m
  input_series:
  - {series: 'coracle_raft_member_active{instance="gw1",member="gw2"}', values: 0x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleMemberDown
    exp_alerts:
    - exp_labels: {instance: gw1, member: gw2, severity: warning}
      exp_annotations: {summary: "The leader does not hear from server gw2."}
- interval: 1m
  input_series:
  - {series: 'etcd_server_leader_changes_seen_total{instance="gw1"}', values: 3x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleFrequentElections}]
- interval: 1m
  input_series:
  - {series: 'etcd_server_leader_changes_seen_total{instance="gw1"}', values: 0+1x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleFrequentElections
    exp_alerts:
    - exp_labels: {instance: gw1, severity: warning}
      exp_annotations: {summary: "gw1 sees frequent elections."}
- interval: 1m
  input_series:
  - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="gw1",le="0.256"}', values: 0+10x30}
  - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="gw1",le="2.048"}', values: 0+10x30}
  - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="gw1",le="+Inf"}', values: 0+10x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleSlowDisk}]
- interval: 1m
  input_series:
  - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="gw1",le="0.256"}', values: 0x30}
  - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="gw1",le="2.048"}', values: 0+10x30}
  - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="gw1",le="+Inf"}', values: 0+10x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleSlowDisk
    exp_alerts:
    - exp_labels: {instance: gw1, severity: warning}
      exp_annotations: {summary: "Syncs of the log on gw1 are slow enough to cause elections."}
- interval: 1m
  input_series:
  - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="gw1"}', values: 70x30}
  - {series: 'etcd_server_quota_backend_bytes{instance="gw1"}', values: 100x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleStoreNearlyFull}]
- interval: 1m
  input_series:
  - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="gw1"}', values: 90x30}
  - {series: 'etcd_server_quota_backend_bytes{instance="gw1"}', values: 100x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleStoreNearlyFull
    exp_alerts:
    - exp_labels: {instance: gw1, severity: warning}
      exp_annotations: {summary: "The store on gw1 is over 80 % full."}
- interval: 1m
  input_series:
  - {series: 'coracle_store_read_only{instance="gw1"}', values: 0x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleStoreReadOnly}]
- interval: 1m
  input_series:
  - {series: 'coracle_store_read_only{instance="gw1"}', values: 1x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleStoreReadOnly
    exp_alerts:
    - exp_labels: {instance: gw1, severity: critical}
      exp_annotations: {summary: "The store on gw1 has a full or failed disk."}
- interval: 1m
  input_series:
  - {series: 'coracle_store_damaged_reads_total{instance="gw1"}', values: 0x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleStoreDamaged}]
- interval: 1m
  input_series:
  - {series: 'coracle_store_damaged_reads_total{instance="gw1"}', values: 0x10 1x20}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleStoreDamaged
    exp_alerts:
    - exp_labels: {instance: gw1, severity: warning}
      exp_annotations: {summary: "gw1 has read a row with a wrong checksum."}
- interval: 1m
  input_series:
  - {series: 'apiserver_request_total{instance="gw1",code="200"}', values: 0+100x30}
  - {series: 'apiserver_request_total{instance="gw1",code="503"}', values: 0+1x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleApiErrors}]
- interval: 1m
  input_series:
  - {series: 'apiserver_request_total{instance="gw1",code="200"}', values: 0+100x30}
  - {series: 'apiserver_request_total{instance="gw1",code="503"}', values: 0+20x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleApiErrors
    exp_alerts:
    - exp_labels: {instance: gw1, severity: warning}
      exp_annotations: {summary: "Over 5 % of the requests to gw1 fail."}
- interval: 1m
  input_series:
  - {series: 'scheduler_pending_pods{instance="gw1",queue="unschedulable"}', values: 0x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoraclePodsUnschedulable}]
- interval: 1m
  input_series:
  - {series: 'scheduler_pending_pods{instance="gw1",queue="unschedulable"}', values: 2x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoraclePodsUnschedulable
    exp_alerts:
    - exp_labels: {instance: gw1, queue: unschedulable, severity: warning}
      exp_annotations: {summary: "Some Pods fit on no node."}
- interval: 1m
  input_series:
  - {series: 'workqueue_retries_total{instance="gw1",name="job-controller"}', values: 9x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleControllerFailing}]
- interval: 1m
  input_series:
  - {series: 'workqueue_retries_total{instance="gw1",name="job-controller"}', values: 0+1x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleControllerFailing
    exp_alerts:
    - exp_labels: {instance: gw1, name: job-controller, severity: warning}
      exp_annotations: {summary: "job-controller keeps failing."}
- interval: 1m
  input_series:
  - {series: 'coracle_certificate_expiration_timestamp_seconds{instance="gw1",certificate="serving"}', values: 9000000x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleCertificateExpiring}]
- interval: 1m
  input_series:
  - {series: 'coracle_certificate_expiration_timestamp_seconds{instance="gw1",certificate="serving"}', values: 90000x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleCertificateExpiring
    exp_alerts:
    - exp_labels: {instance: gw1, certificate: serving, severity: warning}
      exp_annotations: {summary: "The serving certificate of gw1 expires within a week."}
- interval: 1m
  input_series:
  - {series: 'coracle_data_disk_failing{instance="gw1"}', values: 0x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleDataDiskFailing}]
- interval: 1m
  input_series:
  - {series: 'coracle_data_disk_failing{instance="gw1"}', values: 1x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleDataDiskFailing
    exp_alerts:
    - exp_labels: {instance: gw1, severity: critical}
      exp_annotations: {summary: "The data disk of gw1 takes no writes."}
- interval: 1m
  input_series:
  - {series: 'coracle_data_disk_available_bytes{instance="gw1"}', values: 50x30}
  - {series: 'coracle_data_disk_size_bytes{instance="gw1"}', values: 100x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleDataDiskNearlyFull}]
- interval: 1m
  input_series:
  - {series: 'coracle_data_disk_available_bytes{instance="gw1"}', values: 10x30}
  - {series: 'coracle_data_disk_size_bytes{instance="gw1"}', values: 100x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleDataDiskNearlyFull
    exp_alerts:
    - exp_labels: {instance: gw1, severity: warning}
      exp_annotations: {summary: "The data disk of gw1 is over 85 % full."}
- interval: 1m
  input_series:
  - {series: 'coracle_data_disk_written_bytes_total{instance="gw1"}', values: 0+10000x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleFlashWear}]
- interval: 1m
  input_series:
  - {series: 'coracle_data_disk_written_bytes_total{instance="gw1"}', values: 0+1000000000x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleFlashWear
    exp_alerts:
    - exp_labels: {instance: gw1, severity: warning}
      exp_annotations: {summary: "gw1 writes over 10 GB a day to its data disk."}
- interval: 1m
  input_series:
  - {series: 'kubeproxy_sync_proxy_rules_nftables_sync_failures_total{instance="gw1"}', values: 0x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleServiceRulesFailing}]
- interval: 1m
  input_series:
  - {series: 'kubeproxy_sync_proxy_rules_nftables_sync_failures_total{instance="gw1"}', values: 0+12x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleServiceRulesFailing
    exp_alerts:
    - exp_labels: {instance: gw1, severity: warning}
      exp_annotations: {summary: "gw1 cannot apply the Service rules."}
- interval: 1m
  input_series:
  - {series: 'coredns_dns_responses_total{instance="gw1",rcode="NOERROR"}', values: 0+100x30}
  - {series: 'coredns_dns_responses_total{instance="gw1",rcode="SERVFAIL"}', values: 0+1x30}
  alert_rule_test: [{eval_time: 30m, alertname: CoracleDnsFailing}]
- interval: 1m
  input_series:
  - {series: 'coredns_dns_responses_total{instance="gw1",rcode="NOERROR"}', values: 0+100x30}
  - {series: 'coredns_dns_responses_total{instance="gw1",rcode="SERVFAIL"}', values: 0+20x30}
  alert_rule_test:
  - eval_time: 30m
    alertname: CoracleDnsFailing
    exp_alerts:
    - exp_labels: {instance: gw1, severity: warning}
      exp_annotations: {summary: "Over 5 % of the DNS queries on gw1 fail."}
- interval: 1m
  input_series:
  - {series: 'coracle_replica_in_sync{namespace="d",persistentvolumeclaim="db"}', values: 1x20 0x20}
  - {series: 'coracle_replica_suspended{namespace="d",persistentvolumeclaim="db"}', values: 0x20 1x20}
  alert_rule_test:
  - {eval_time: 20m, alertname: CoracleClaimNotReplicated}
  - {eval_time: 20m, alertname: CoracleClaimSuspended}
  - eval_time: 40m
    alertname: CoracleClaimNotReplicated
    exp_alerts:
    - exp_labels: {namespace: d, persistentvolumeclaim: db, severity: warning}
      exp_annotations: {summary: "The claim d/db would not survive the loss of a node."}
  - eval_time: 40m
    alertname: CoracleClaimSuspended
    exp_alerts:
    - exp_labels: {namespace: d, persistentvolumeclaim: db, severity: critical}
      exp_annotations: {summary: "Writes to the claim d/db are suspended."}
- interval: 1m
  input_series:
  - {series: 'coracle_update_plan_phase{plan="a",phase="Stopped"}', values: 1x10}
  - {series: 'coracle_update_plan_phase{plan="b",phase="Waiting"}', values: 1x1500}
  alert_rule_test:
  - {eval_time: 23h, alertname: CoracleUpdateWaiting}
  - eval_time: 5m
    alertname: CoracleUpdateStopped
    exp_alerts:
    - exp_labels: {plan: a, severity: warning}
      exp_annotations: {summary: "The update a has stopped; `coracle update status` says why."}
  - eval_time: 25h
    alertname: CoracleUpdateWaiting
    exp_alerts:
    - exp_labels: {plan: b, severity: info}
      exp_annotations: {summary: "The update b has waited for a day; `coracle update status` says why."}
