# SPDX-License-Identifier: GPL-2.0-or-later
# The usual Kubernetes jobs, for a Prometheus that runs in a Pod with the ServiceAccount of rbac.yaml.
global:
  scrape_interval: 1m
  evaluation_interval: 1m
rule_files: [alerts.yaml]
scrape_configs:
- job_name: apiserver
  scheme: https
  tls_config: &tls {ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}
  authorization: &token {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
  kubernetes_sd_configs: [{role: endpoints, namespaces: {names: [default]}}]
  relabel_configs:
  - {source_labels: [__meta_kubernetes_service_name, __meta_kubernetes_endpoint_port_name], regex: kubernetes;https, action: keep}
- job_name: kubelet
  scheme: https
  tls_config: *tls
  authorization: *token
  kubernetes_sd_configs: [{role: node}]
- job_name: cadvisor
  scheme: https
  metrics_path: /metrics/cadvisor
  tls_config: *tls
  authorization: *token
  kubernetes_sd_configs: [{role: node}]
- job_name: probes
  scheme: https
  metrics_path: /metrics/probes
  tls_config: *tls
  authorization: *token
  kubernetes_sd_configs: [{role: node}]
