# SPDX-License-Identifier: GPL-2.0-or-later
---
apiVersion: v1
kind: Service
metadata: {name: NAME, namespace: fleet}
spec:
  selector: {app: NAME}
  ports: [{port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME, namespace: fleet}
spec:
  replicas: 25
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec:
      nodeSelector: {simulated: "SIMULATED"}
      containers:
        - name: main
          image: coracle.local/demo:1
          command: [httpd, -f, -p, "8080", -h, /etc]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 100m, memory: 32Mi}}
