# SPDX-License-Identifier: GPL-2.0-or-later
# A little of everything that a server or an agent stores. The image holds no program, so that the fixture is small and
# works on every architecture: containers run the host's busybox.
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: page, namespace: shop}
data: {text: from-the-configmap}
---
apiVersion: v1
kind: Secret
metadata: {name: page, namespace: shop}
stringData: {text: from-the-secret}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: reader, namespace: shop}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: reader, namespace: shop}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{kind: ServiceAccount, name: reader, namespace: shop}]
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: services, namespace: shop}
spec: {hard: {services: "5"}}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: shop}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, nodePort: 30080}]}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: page, namespace: shop}
spec:
  selector: {matchLabels: {app: page}}
  template:
    metadata: {labels: {app: page}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: httpd
        image: coracle.local/page:1
        command: [/busybox, httpd, -f, -p, "80", -h, /www]
        ports: [{containerPort: 80, hostPort: 8080}]
        volumeMounts:
        - {name: busybox, mountPath: /busybox}
        - {name: config, mountPath: /www/config}
        - {name: secret, mountPath: /www/secret}
      volumes:
      - {name: busybox, hostPath: {path: /bin/busybox}}
      - {name: config, configMap: {name: page}}
      - {name: secret, secret: {secretName: page}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: httpd
        image: coracle.local/page:1
        command: [/busybox, httpd, -f, -p, "80", -h, /www]
        resources: {requests: {cpu: 10m, memory: 4Mi}}
        volumeMounts: [{name: busybox, mountPath: /busybox}]
      volumes: [{name: busybox, hostPath: {path: /bin/busybox}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      nodeSelector: {role: agent}
      containers:
      - name: httpd
        image: coracle.local/page:1
        command: [/busybox, httpd, -f, -p, "80", -h, /data]
        ports: [{containerPort: 80, hostPort: 8081}]
        volumeMounts: [{name: busybox, mountPath: /busybox}, {name: data, mountPath: /data}]
      volumes: [{name: busybox, hostPath: {path: /bin/busybox}}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: once, namespace: shop}
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
      - {name: echo, image: coracle.local/page:1, command: [/busybox, echo, done], volumeMounts: [{name: busybox, mountPath: /busybox}]}
      volumes: [{name: busybox, hostPath: {path: /bin/busybox}}]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: sensors.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: sensors, kind: Sensor}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
