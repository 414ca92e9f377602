# SPDX-License-Identifier: GPL-2.0-or-later
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: read-all}
rules: [{apiGroups: ["*"], resources: ["*"], verbs: [get, list, watch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: read-all}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: read-all}
subjects: [{kind: ServiceAccount, name: default, namespace: traefik}]
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: traefik}
spec: {controller: traefik.io/ingress-controller}
---
apiVersion: v1
kind: Service
metadata: {name: traefik}
spec: {type: LoadBalancer, selector: {app: traefik}, ports: [{port: 443}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: traefik}
spec:
  replicas: {{ .Values.deployment.replicas }}
  selector: {matchLabels: {app: traefik}}
  template:
    metadata: {labels: {app: traefik}}
    spec:
      containers:
      - name: main
        image: traefik:{{ .Chart.AppVersion }}
        args: ["--entrypoints.https.address=:443", --entrypoints.https.http.tls, --providers.kubernetesingress, --global.checknewversion=false]
