# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: prometheus
# The image is made of Debian's Prometheus, and is not the one that a user pulls.
start_one_node
load_program prometheus "$(sed -n 's/^ *image: //p' tools/monitoring/deployment.yaml)"
run_page docs/monitoring.md
contains "the rules" "$(ssh gw1 kubectl get --raw /api/v1/namespaces/monitoring/services/prometheus:9090/proxy/api/v1/rules)" CoracleNoLeader
