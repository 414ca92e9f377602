# SPDX-License-Identifier: GPL-2.0-or-later
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: everywhere, namespace: fleet}
spec:
  selector: {matchLabels: {app: everywhere}}
  template:
    metadata: {labels: {app: everywhere}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: main, image: "coracle.local/demo:1", command: [sleep, "100000"]}]
