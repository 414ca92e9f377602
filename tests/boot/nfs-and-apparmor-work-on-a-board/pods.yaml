# SPDX-License-Identifier: GPL-2.0-or-later
apiVersion: v1
kind: Pod
metadata: {name: inline}
spec:
  terminationGracePeriodSeconds: 1
  resources: {limits: {memory: 24Mi}}
  securityContext:
    appArmorProfile: {type: RuntimeDefault}
    sysctls: [{name: net.core.somaxconn, value: "77"}, {name: kernel.msgmax, value: "4000"}]
  containers:
  - name: main
    image: coracle.local/demo:1
    command: [sleep, "9999"]
    securityContext: {capabilities: {add: [SYS_ADMIN]}}
    volumeMounts:
    - {name: share, mountPath: /share}
    - {name: share, mountPath: /file, subPath: file}
    - {name: share, mountPath: /sub, subPath: made/here}
    - {name: program, mountPath: /unshare32}
  volumes: [{name: share, nfs: {server: localhost, path: /share}}, {name: program, hostPath: {path: /opt/unshare32}}]
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: share}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteMany]
  mountOptions: [nfsvers=4.2, rsize=8192]
  nfs: {server: 127.0.0.1, path: /share, readOnly: true}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: share}
spec: {accessModes: [ReadWriteMany], storageClassName: "", resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: claimed}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    image: coracle.local/demo:1
    command: [sleep, "9999"]
    securityContext: {appArmorProfile: {type: Localhost, localhostProfile: no-tmp}, seccompProfile: {type: RuntimeDefault}}
    volumeMounts: [{name: share, mountPath: /share}, {name: program, mountPath: /unshare32}]
  volumes: [{name: share, persistentVolumeClaim: {claimName: share}}, {name: program, hostPath: {path: /opt/unshare32}}]
