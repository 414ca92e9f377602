# SPDX-License-Identifier: GPL-2.0-or-later
# `kubectl apply -k` of this directory sets up Prometheus; see docs/monitoring.md.
resources: [rbac.yaml, deployment.yaml]
configMapGenerator:
- {name: prometheus, namespace: monitoring, files: [prometheus.yaml, alerts.yaml]}
