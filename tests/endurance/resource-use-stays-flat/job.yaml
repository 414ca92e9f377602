# SPDX-License-Identifier: GPL-2.0-or-later
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: results}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: client}
spec:
  completions: 2
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: main
          image: coracle.local/demo:1
          command: [sh, -c, "until timeout 2 wget -O /results/page web; do sleep 0.5; done"]
          volumeMounts: [{name: results, mountPath: /results}]
      volumes: [{name: results, persistentVolumeClaim: {claimName: results}}]
