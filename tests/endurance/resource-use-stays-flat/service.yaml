# SPDX-License-Identifier: GPL-2.0-or-later
apiVersion: v1
kind: Secret
metadata: {name: page}
stringData: {index.html: hello}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web}
spec:
  podSelector: {matchLabels: {app: web}}
  ingress: [{from: [{podSelector: {}}]}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  updateStrategy: {rollingUpdate: {maxUnavailable: 3}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: main
          image: coracle.local/demo:1
          command: [httpd, -f, -v, -h, /www]
          readinessProbe: {httpGet: {port: 80}, periodSeconds: 1}
          volumeMounts: [{name: page, mountPath: /www}, {name: scratch, mountPath: /tmp}]
      volumes: [{name: page, secret: {secretName: page}}, {name: scratch, emptyDir: {medium: Memory}}]
