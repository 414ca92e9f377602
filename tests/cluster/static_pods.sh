# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the cases about static Pods.

static_pod() {  # static_pod NAME PAGE [SPEC_LINE]: serves PAGE on its port 8080, and says when it is stopped
  cat << YAML
apiVersion: v1
kind: Pod
metadata: {name: $1, namespace: $NS, labels: {app: $1}}
spec:
  ${3:-}
  containers:
  - name: web
    image: coracle.local/demo:1
    command: [sh, -c, "echo $2 | tee /www/index.html; trap 'exit 0' TERM; httpd -f -p 8080 -h /www & wait"]
    ports: [{containerPort: 8080, hostPort: ${HOST_PORT:-8080}}]
    readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
YAML
}
import_demo() { mkdir -p "$WORK/h$1/data/import"; cp "$WORK/demo.tar" "$WORK/h$1/data/import"; }  # import_demo N
fetch() { host "$1" busybox timeout 3 busybox wget -qO- "http://$2/"; }                            # fetch N ADDRESS
web_pids() { host "$1" pgrep -f '^httpd -f -p 8080' || [ $? = 1 ]; }
warnings() { "$KUBECTL" get events --field-selector "reason=$1" -o 'jsonpath={range .items[*]}{.message}{"\n"}{end}'; }
has_warning() { local all; all=$(warnings "$1") && [[ $all == *"$2"* ]]; }  # has_warning REASON TEXT
