# SPDX-License-Identifier: GPL-2.0-or-later
apiVersion: v1
kind: Pod
metadata: {name: unexported}
spec:
  containers: [{name: main, image: "coracle.local/demo:1"}]
  volumes: [{name: share, nfs: {server: 127.0.0.1, path: /none}}]
---
apiVersion: v1
kind: Pod
metadata: {name: forbidden}
spec:
  securityContext: {sysctls: [{name: net.ipv4.ip_forward, value: "1"}]}
  containers: [{name: main, image: "coracle.local/demo:1"}]
---
apiVersion: v1
kind: Pod
metadata: {name: mapped}
spec:
  hostUsers: false
  restartPolicy: Never
  containers: [{name: main, image: "coracle.local/demo:1"}]
