# SPDX-License-Identifier: GPL-2.0-or-later
apiVersion: v1
kind: Namespace
metadata: {name: fleet}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: deny, namespace: fleet}
spec: {podSelector: {}, policyTypes: [Ingress]}
---
# Every agent needs the address of every Pod for this one.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: namespace, namespace: fleet}
spec:
  podSelector: {matchExpressions: [{key: app, operator: NotIn, values: [real-closed]}]}
  ingress: [{from: [{podSelector: {}}], ports: [{port: 8080}]}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: closed, namespace: fleet}
spec:
  podSelector: {matchLabels: {app: real-closed}}
  ingress: [{from: [{podSelector: {matchLabels: {app: real-closed}}}]}]
---
# The simulated agents report when they see changes of the next three.
apiVersion: v1
kind: Service
metadata: {name: herd, namespace: default, annotations: {pod: marked}}
spec: {ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: marked, namespace: default}
addressType: IPv4
endpoints: []
---
apiVersion: v1
kind: Pod
metadata: {name: marked, namespace: default}
spec:
  nodeSelector: {simulated: "true"}
  containers: [{name: main, image: "coracle.local/demo:1"}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: administrator, namespace: default}
