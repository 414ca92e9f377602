# SPDX-License-Identifier: GPL-2.0-or-later
# Valid objects that together hold every type of every stored kind. Each is small, and has few fields beyond those that it needs.
# zero_values.py varies their fields, and tests/client-go sends them in each wire format.
parts:
- &time "2001-02-03T04:05:06Z"
- &microtime "2001-02-03T04:05:06.000007Z"
- &condition {type: Example, status: "True", reason: Example, message: example, lastTransitionTime: *time}
- &selector {matchLabels: {app: example}}
- &container {name: main, image: "none:1"}
- &pod {containers: [*container], schedulerName: none}
- &template {metadata: {labels: {app: example}}, spec: *pod}
- &job-template {spec: {<<: *pod, restartPolicy: Never}}
- &workload {selector: *selector, template: *template}
- &claim {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}, storageClassName: ""}
- &volume {accessModes: [ReadWriteOnce], capacity: {storage: 1Mi}}
- &node-term {matchExpressions: [{key: a, operator: In, values: [b]}]}
- &pod-term {topologyKey: zone, labelSelector: *selector}
- &pod-affinity {requiredDuringSchedulingIgnoredDuringExecution: [*pod-term],
                 preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: *pod-term}]}
- &secret {name: a, namespace: examples}
- &rule {apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [nothings]}
- &webhook {name: a.example.com, admissionReviewVersions: [v1], sideEffects: None, rules: [*rule],
            clientConfig: {service: {namespace: examples, name: a}}, matchConditions: [{name: a, expression: "true"}]}
- &backend {service: {name: a, port: {number: 80}}}
- &metric {name: a}
- &target {type: AverageValue, averageValue: "1"}
- &current {averageValue: "1"}
- &scaled {apiVersion: apps/v1, kind: Deployment, name: absent}
- &subject {kind: User, name: nobody}
- &device {driver: example.com, pool: a, device: a}
- &device-selector {cel: {expression: "true"}}
- &device-request {name: a, exactly: {deviceClassName: a}}
- &opaque {opaque: {driver: example.com, parameters: {a: b}}}
- &template-kind {apiVersion: v1, kind: PodTemplate}
- &volume-kind {apiVersion: v1, kind: PersistentVolume}

objects:
- {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {a: b}}
- {apiVersion: v1, kind: Secret, data: {a: Yg==}, metadata: {name: a, ownerReferences: [{apiVersion: example.com/v1, kind: A, name: a, uid: a}]}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: a}, secrets: [{name: a}], imagePullSecrets: [{name: a}]}
- {apiVersion: v1, kind: Namespace, metadata: {name: a}, spec: {finalizers: [kubernetes]}, status: {phase: Active, conditions: [*condition]}}
- {apiVersion: v1, kind: LimitRange, metadata: {name: a}, spec: {limits: [{type: PersistentVolumeClaim, max: {storage: 1Gi}}]}}
- apiVersion: v1
  kind: ResourceQuota
  metadata: {name: a}
  spec: {hard: {pods: "9"}, scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [a]}]}}
  status: {hard: {pods: "9"}}
- apiVersion: v1
  kind: Pod
  metadata: {name: a}
  spec: {<<: *pod, automountServiceAccountToken: false}
  status:
    phase: Pending
    qosClass: BestEffort
    conditions: [*condition]
    hostIP: 10.0.0.1
    hostIPs: [{ip: 10.0.0.1}]
    podIPs: [{ip: 10.42.0.9}]
    containerStatuses:
    - {name: main, image: a, imageID: a, ready: true, restartCount: 1, state: {running: {startedAt: *time}},
       lastState: {terminated: {exitCode: 1}}, user: {linux: {uid: 1, gid: 1}}, volumeMounts: [{name: a, mountPath: /a}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: claims}
  spec:
    <<: *pod
    resourceClaims: [{name: a, resourceClaimName: a}]
    containers: [{<<: *container, resources: {claims: [{name: a}]}}]
  status:
    qosClass: BestEffort
    resourceClaimStatuses: [{name: a, resourceClaimName: a}]
- apiVersion: v1
  kind: Pod
  metadata: {name: waiting}
  spec: {<<: *pod, automountServiceAccountToken: false}
  status:
    qosClass: BestEffort
    containerStatuses: [{name: main, image: a, imageID: a, ready: true, restartCount: 1, state: {waiting: {reason: A}}}]
- apiVersion: v1
  kind: Pod
  metadata: {name: health}
  spec: {<<: *pod, automountServiceAccountToken: false, containers: [{<<: *container, resources: {limits: {example.com/a: "1"}}}]}
  status:
    qosClass: BestEffort
    containerStatuses:
    - {name: main, image: a, imageID: a, ready: true, restartCount: 1,
       allocatedResourcesStatus: [{name: example.com/a, resources: [{resourceID: a, health: Healthy}]}]}
- <<: *template-kind
  metadata: {name: container}
  template:
    spec:
      containers:
      - <<: *container
        ports: [{containerPort: 80}]
        resizePolicy: [{resourceName: cpu, restartPolicy: NotRequired}]
        resources: {limits: {cpu: "1"}}
        envFrom: [{configMapRef: {name: a}}, {secretRef: {name: a}}]
- <<: *template-kind
  metadata: {name: environment}
  template:
    spec:
      containers:
      - <<: *container
        env:
        - {name: A, value: a}
        - {name: B, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: C, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
        - {name: D, valueFrom: {configMapKeyRef: {name: a, key: a}}}
        - {name: E, valueFrom: {secretKeyRef: {name: a, key: a}}}
- <<: *template-kind
  metadata: {name: probes}
  template:
    spec:
      containers:
      - <<: *container
        livenessProbe: {httpGet: {port: 80, httpHeaders: [{name: a, value: b}]}}
        readinessProbe: {tcpSocket: {port: 80}}
        startupProbe: {grpc: {port: 80}}
        lifecycle: {postStart: {exec: {command: [a]}}, preStop: {sleep: {seconds: 1}}}
- <<: *template-kind
  metadata: {name: security}
  template:
    spec:
      securityContext: {sysctls: [{name: kernel.shm_rmid_forced, value: "1"}], seccompProfile: {type: RuntimeDefault}}
      containers: [{<<: *container, securityContext: {capabilities: {drop: [ALL]}, seLinuxOptions: {user: a}, appArmorProfile: {type: Unconfined}}}]
- {<<: *template-kind, metadata: {name: windows}, template: {spec: {<<: *pod, securityContext: {windowsOptions: {runAsUserName: a}}}}}
- <<: *template-kind
  metadata: {name: restart-rules}
  template:
    spec: {containers: [{<<: *container, restartPolicy: Never, restartPolicyRules: [{action: Restart, exitCodes: {operator: In, values: [1]}}]}]}
- <<: *template-kind
  metadata: {name: file-key}
  template:
    spec:
      volumes: [{name: a, emptyDir: {}}]
      containers: [{<<: *container, env: [{name: A, valueFrom: {fileKeyRef: {volumeName: a, path: a, key: A}}}]}]
- <<: *template-kind
  metadata: {name: affinity}
  template:
    spec:
      <<: *pod
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [*node-term]}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: *node-term}]
        podAffinity: *pod-affinity
        podAntiAffinity: *pod-affinity
- <<: *template-kind
  metadata: {name: placement}
  template:
    spec:
      <<: *pod
      os: {name: linux}
      tolerations: [{key: a, operator: Exists}]
      topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]
      schedulingGates: [{name: a}]
      readinessGates: [{conditionType: A}]
      hostAliases: [{ip: 10.0.0.1, hostnames: [a]}]
      dnsConfig: {options: [{name: ndots, value: "1"}]}
- <<: *template-kind
  metadata: {name: volumes}
  template:
    spec:
      containers: [{<<: *container, volumeMounts: [{name: a, mountPath: /a}]}]
      volumes:
      - {name: b, hostPath: {path: /a}}
      - {name: a, emptyDir: {}}
      - {name: c, secret: {secretName: a, items: [{key: a, path: a}]}}
      - {name: d, configMap: {name: a}}
      - {name: e, downwardAPI: {items: [{path: a, fieldRef: {fieldPath: metadata.name}}]}}
      - {name: f, persistentVolumeClaim: {claimName: a}}
      - {name: g, ephemeral: {volumeClaimTemplate: {spec: *claim}}}
- <<: *template-kind
  metadata: {name: projected}
  template:
    spec:
      <<: *pod
      volumes:
      - name: a
        projected:
          sources: [{secret: {name: a}}, {configMap: {name: a}}, {serviceAccountToken: {path: a}},
                    {downwardAPI: {items: [{path: b, fieldRef: {fieldPath: metadata.name}}]}}]
- <<: *template-kind
  metadata: {name: device}
  template:
    spec: {containers: [{<<: *container, volumeDevices: [{name: a, devicePath: /a}]}], volumes: [{name: a, persistentVolumeClaim: {claimName: a}}]}
- {<<: *template-kind, metadata: {name: image}, template: {spec: {<<: *pod, volumes: [{name: a, image: {reference: "a:1"}}]}}}
- {<<: *template-kind, metadata: {name: csi}, template: {spec: {<<: *pod, volumes: [{name: a, csi: {driver: a}}]}}}
- {<<: *template-kind, metadata: {name: nfs}, template: {spec: {<<: *pod, volumes: [{name: a, nfs: {server: a, path: /a}}]}}}
- <<: *template-kind
  metadata: {name: plugins}
  template:
    spec:
      <<: *pod
      volumes:
      - {name: a, awsElasticBlockStore: {volumeID: a}}
      - {name: b, azureDisk: {diskName: a, diskURI: "https://a"}}
      - {name: c, azureFile: {secretName: a, shareName: a}}
      - {name: d, cephfs: {monitors: [a]}}
      - {name: e, cinder: {volumeID: a}}
      - {name: f, fc: {wwids: [a]}}
      - {name: g, flexVolume: {driver: a}}
      - {name: h, flocker: {datasetName: a}}
      - {name: i, gcePersistentDisk: {pdName: a}}
      - {name: j, gitRepo: {repository: a}}
      - {name: k, glusterfs: {endpoints: a, path: a}}
      - {name: l, iscsi: {targetPortal: a, iqn: "iqn.2001-02.com.example:a", lun: 1}}
      - {name: m, photonPersistentDisk: {pdID: a}}
      - {name: "n", portworxVolume: {volumeID: a}}
      - {name: o, quobyte: {registry: "a:1", volume: a}}
      - {name: p, rbd: {monitors: [a], image: a}}
      - {name: q, scaleIO: {gateway: a, system: a, volumeName: a, secretRef: {name: a}}}
      - {name: r, storageos: {volumeName: a}}
      - {name: s, vsphereVolume: {volumePath: a}}
- <<: *volume-kind
  metadata: {name: local}
  spec: {<<: *volume, local: {path: /a}, nodeAffinity: {required: {nodeSelectorTerms: [*node-term]}}}
  status: {phase: Pending}
- {<<: *volume-kind, metadata: {name: csi}, spec: {<<: *volume, csi: {driver: a, volumeHandle: a, nodeStageSecretRef: *secret}}}
- {<<: *volume-kind, metadata: {name: host}, spec: {<<: *volume, hostPath: {path: /a}}}
- {<<: *volume-kind, metadata: {name: nfs}, spec: {<<: *volume, nfs: {server: a, path: /a}}}
- {<<: *volume-kind, metadata: {name: aws}, spec: {<<: *volume, awsElasticBlockStore: {volumeID: a}}}
- {<<: *volume-kind, metadata: {name: azure-disk}, spec: {<<: *volume, azureDisk: {diskName: a, diskURI: "https://a"}}}
- {<<: *volume-kind, metadata: {name: fc}, spec: {<<: *volume, fc: {targetWWNs: [a], lun: 1}}}
- {<<: *volume-kind, metadata: {name: flocker}, spec: {<<: *volume, flocker: {datasetName: a}}}
- {<<: *volume-kind, metadata: {name: gce}, spec: {<<: *volume, gcePersistentDisk: {pdName: a}}}
- {<<: *volume-kind, metadata: {name: photon}, spec: {<<: *volume, photonPersistentDisk: {pdID: a}}}
- {<<: *volume-kind, metadata: {name: portworx}, spec: {<<: *volume, portworxVolume: {volumeID: a}}}
- {<<: *volume-kind, metadata: {name: quobyte}, spec: {<<: *volume, quobyte: {registry: "a:1", volume: a}}}
- {<<: *volume-kind, metadata: {name: vsphere}, spec: {<<: *volume, vsphereVolume: {volumePath: a}}}
- {<<: *volume-kind, metadata: {name: azure}, spec: {<<: *volume, azureFile: {secretName: a, shareName: a}}}
- {<<: *volume-kind, metadata: {name: cephfs}, spec: {<<: *volume, cephfs: {monitors: [a]}}}
- {<<: *volume-kind, metadata: {name: cinder}, spec: {<<: *volume, cinder: {volumeID: a}}}
- {<<: *volume-kind, metadata: {name: flex}, spec: {<<: *volume, flexVolume: {driver: a}}}
- {<<: *volume-kind, metadata: {name: gluster}, spec: {<<: *volume, glusterfs: {endpoints: a, path: a}}}
- {<<: *volume-kind, metadata: {name: iscsi}, spec: {<<: *volume, iscsi: {targetPortal: a, iqn: "iqn.2001-02.com.example:a", lun: 1}}}
- {<<: *volume-kind, metadata: {name: rbd}, spec: {<<: *volume, rbd: {monitors: [a], image: a}}}
- {<<: *volume-kind, metadata: {name: scaleio}, spec: {<<: *volume, scaleIO: {gateway: a, system: a, volumeName: a, secretRef: *secret}}}
- {<<: *volume-kind, metadata: {name: storageos}, spec: {<<: *volume, storageos: {volumeName: a}}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: a}
  spec: {<<: *claim, selector: {matchExpressions: [{key: a, operator: Exists}]}}
  status: {phase: Pending, conditions: [*condition], modifyVolumeStatus: {status: Pending}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: clone}
  spec: {<<: *claim, dataSource: {kind: PersistentVolumeClaim, name: a}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: populated}
  spec: {<<: *claim, dataSourceRef: {apiGroup: example.com, kind: A, name: a}}
- apiVersion: v1
  kind: Service
  metadata: {name: a}
  spec: {ports: [{port: 80}], clusterIP: None, sessionAffinity: ClientIP, sessionAffinityConfig: {clientIP: {timeoutSeconds: 1}}}
- apiVersion: v1
  kind: Service
  metadata: {name: balanced}
  spec: {type: LoadBalancer, loadBalancerClass: example.com/a, ports: [{port: 80}]}
  status: {conditions: [*condition], loadBalancer: {ingress: [{ip: 10.0.0.1, ports: [{port: 80, protocol: TCP}]}]}}
- {apiVersion: v1, kind: Endpoints, metadata: {name: manual}, subsets: [{addresses: [{ip: 10.0.0.1}], ports: [{port: 80}]}]}
- apiVersion: v1
  kind: Node
  metadata: {name: a}
  spec: {taints: [{key: a, effect: NoSchedule}]}
  status:
    addresses: [{type: InternalIP, address: 10.0.0.1}]
    conditions: [*condition]
    config: {error: a}
    daemonEndpoints: {kubeletEndpoint: {Port: 1}}
    features: {supplementalGroupsPolicy: true}
    images: [{names: [a]}]
    nodeInfo: {machineID: a, systemUUID: a, bootID: a, kernelVersion: a, osImage: a, containerRuntimeVersion: a, kubeletVersion: a,
               kubeProxyVersion: a, operatingSystem: a, architecture: a, swap: {capacity: 1}}
    runtimeHandlers: [{name: a, features: {userNamespaces: true}}]
    volumesAttached: [{name: a, devicePath: /a}]
- {apiVersion: v1, kind: Node, metadata: {name: configured}, spec: {configSource: {configMap: {<<: *secret, kubeletConfigKey: a}}}}
- apiVersion: v1
  kind: Event
  metadata: {name: a}
  involvedObject: {kind: Pod, namespace: examples, name: a}
  source: {component: a}
  series: {count: 2, lastObservedTime: *microtime}
- apiVersion: events.k8s.io/v1
  kind: Event
  metadata: {name: b}
  regarding: {kind: Pod, namespace: examples, name: a}
  eventTime: *microtime
  type: Normal
  reason: A
  action: A
  reportingController: example.com/a
  reportingInstance: a
  series: {count: 2, lastObservedTime: *microtime}
- {apiVersion: v1, kind: ReplicationController, metadata: {name: a}, spec: {replicas: 0, template: *template}, status: {replicas: 1, conditions: [*condition]}}
- {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: a}, spec: {<<: *workload, replicas: 0}, status: {replicas: 1, conditions: [*condition]}}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: a}
  spec: {<<: *workload, replicas: 0, paused: true, strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 1}}}
  status: {conditions: [*condition]}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: a}
  spec:
    selector: *selector
    template: {<<: *template, spec: {<<: *pod, nodeSelector: {no-node: has-this}}}
    updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 1}}
  status: {currentNumberScheduled: 1, desiredNumberScheduled: 1, numberMisscheduled: 1, numberReady: 1, conditions: [*condition]}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: a}
  spec:
    <<: *workload
    replicas: 0
    serviceName: a
    ordinals: {start: 1}
    updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}}
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
    volumeClaimTemplates: [{metadata: {name: a}, spec: *claim}]
  status: {replicas: 1, conditions: [*condition]}
- {apiVersion: apps/v1, kind: ControllerRevision, metadata: {name: a}, revision: 1, data: {a: b}}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: a}
  spec: {suspend: true, template: *job-template}
  status: {conditions: [*condition], uncountedTerminatedPods: {failed: [a]}}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: policies}
  spec:
    suspend: true
    template: *job-template
    completionMode: Indexed
    completions: 2
    successPolicy: {rules: [{succeededIndexes: "0", succeededCount: 1}]}
    podFailurePolicy:
      rules: [{action: Ignore, onExitCodes: {operator: In, values: [1]}}, {action: Ignore, onPodConditions: [{type: A, status: "True"}]}]
- apiVersion: batch/v1
  kind: CronJob
  metadata: {name: a}
  spec: {suspend: true, schedule: "@yearly", jobTemplate: {spec: {template: *job-template}}}
  status: {lastScheduleTime: *time}
- apiVersion: autoscaling/v1
  kind: HorizontalPodAutoscaler
  metadata: {name: old}
  spec: {maxReplicas: 2, scaleTargetRef: *scaled}
  status: {currentReplicas: 1, desiredReplicas: 1}
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata: {name: a}
  spec:
    maxReplicas: 2
    scaleTargetRef: *scaled
    behavior: {scaleUp: {policies: [{type: Pods, value: 1, periodSeconds: 1}]}}
    metrics:
    - {type: Resource, resource: {name: cpu, target: *target}}
    - {type: ContainerResource, containerResource: {name: cpu, container: a, target: *target}}
    - {type: Pods, pods: {metric: *metric, target: *target}}
    - {type: Object, object: {metric: *metric, target: *target, describedObject: *scaled}}
    - {type: External, external: {metric: *metric, target: *target}}
  status:
    desiredReplicas: 1
    conditions: [*condition]
    currentMetrics:
    - {type: Resource, resource: {name: cpu, current: *current}}
    - {type: ContainerResource, containerResource: {name: cpu, container: a, current: *current}}
    - {type: Pods, pods: {metric: *metric, current: *current}}
    - {type: Object, object: {metric: *metric, current: *current, describedObject: *scaled}}
    - {type: External, external: {metric: *metric, current: *current}}
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: a}
  spec: {minAvailable: 1, selector: *selector}
  status: {currentHealthy: 1, desiredHealthy: 1, disruptionsAllowed: 1, expectedPods: 1}
- {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: a}, spec: {holderIdentity: a, renewTime: *microtime}}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: a}
  addressType: IPv4
  ports: [{port: 80}]
  endpoints: [{addresses: [10.0.0.1], conditions: {ready: true}, hints: {forZones: [{name: a}], forNodes: [{name: a}]}}]
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: a}
  spec: {tls: [{hosts: [a]}], rules: [{host: a, http: {paths: [{path: /, pathType: Prefix, backend: *backend}]}}]}
  status: {loadBalancer: {ingress: [{ip: 10.0.0.1, ports: [{port: 80, protocol: TCP}]}]}}
- {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: a}, spec: {controller: example.com/a, parameters: {kind: A, name: a}}}
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata: {name: a}
  spec: {podSelector: *selector, ingress: [{ports: [{port: 80}]}], egress: [{to: [{ipBlock: {cidr: 10.0.0.0/8}}]}]}
- {apiVersion: networking.k8s.io/v1, kind: IPAddress, metadata: {name: 10.0.0.1}, spec: {parentRef: {resource: services, name: a}}}
- {apiVersion: networking.k8s.io/v1, kind: ServiceCIDR, metadata: {name: a}, spec: {cidrs: [10.99.0.0/24]}, status: {conditions: [*condition]}}
- {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: a}, handler: a, overhead: {podFixed: {cpu: "1"}}, scheduling: {nodeSelector: {a: b}}}
- {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: a}, value: 1}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: a}, rules: [{apiGroups: [a], resources: [a], verbs: [get]}]}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: a}, aggregationRule: {clusterRoleSelectors: [*selector]}}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: a}, roleRef: {kind: Role, name: a}, subjects: [*subject]}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: a}, roleRef: {kind: ClusterRole, name: a}, subjects: [*subject]}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: a}
  provisioner: example.com/a
  allowedTopologies: [{matchLabelExpressions: [{key: a, values: [b]}]}]
- {apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: a}, spec: {tokenRequests: [{audience: a}]}}
- {apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: a}, spec: {drivers: [{name: a, nodeID: a, allocatable: {count: 1}}]}}
- {apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: {name: a}, storageClassName: a}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, metadata: {name: a}, driverName: a, parameters: {a: b}}
- apiVersion: storage.k8s.io/v1
  kind: VolumeAttachment
  metadata: {name: a}
  spec: {attacher: a, nodeName: a, source: {persistentVolumeName: a}}
  status: {attached: true, attachError: {message: a}}
- apiVersion: certificates.k8s.io/v1
  kind: CertificateSigningRequest
  metadata: {name: a}
  spec:
    signerName: example.com/a
    usages: [client auth]
    request: |
      LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlITU1IUUNBUUF3RWpFUU1BNEdBMVVFQXd3SFpYaGhiWEJzWlRCWk1CTUdCeXFHU000OUFn
      RUdDQ3FHU000OQpBd0VIQTBJQUJHTEZsZWM0Tk1SVHRmWE1jSXRjYm55bXppbHZSS3EwVDhJTW5OU0x0ZW9FUTlrb3hJdDd5UmE5CkZWSWVJRlQ2RVhMVmFP
      OGFMVnQxUERuQmVmd3RwSldnQURBS0JnZ3Foa2pPUFFRREFnTklBREJGQWlBMXF1bXkKQi9kR1p0VE5kUlRPM3RzN0NQaXJIL2Yzb0hidXM4QVh3MnNiN1FJ
      aEFQcGhBdGtuY2orVnhFOXBsNzU1Z1dHOQp5TmxKbFllbzBBcmhjeGZDNHhudwotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0K
  status: {conditions: [*condition]}
- apiVersion: flowcontrol.apiserver.k8s.io/v1
  kind: FlowSchema
  metadata: {name: a}
  spec:
    priorityLevelConfiguration: {name: a}
    distinguisherMethod: {type: ByUser}
    rules:
    - subjects: [{kind: User, user: {name: a}}, {kind: Group, group: {name: a}}, {kind: ServiceAccount, serviceAccount: *secret}]
      resourceRules: [{verbs: [get], apiGroups: [a], resources: [a], namespaces: [a]}]
      nonResourceRules: [{verbs: [get], nonResourceURLs: [/a]}]
  status: {conditions: [*condition]}
- apiVersion: flowcontrol.apiserver.k8s.io/v1
  kind: PriorityLevelConfiguration
  metadata: {name: a}
  spec: {type: Limited, limited: {limitResponse: {type: Queue, queuing: {queues: 64}}}}
  status: {conditions: [*condition]}
- {apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: a}, webhooks: [*webhook]}
- {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: a}, webhooks: [*webhook]}
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: {name: a}
  spec:
    paramKind: {apiVersion: v1, kind: ConfigMap}
    matchConstraints: {resourceRules: [*rule]}
    variables: [{name: a, expression: "1"}]
    validations: [{expression: "true"}]
    auditAnnotations: [{key: a, valueExpression: "'a'"}]
  status: {typeChecking: {expressionWarnings: [{fieldRef: spec, warning: a}]}}
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  metadata: {name: a}
  spec: {policyName: absent, validationActions: [Audit], paramRef: {name: a, parameterNotFoundAction: Allow}}
- apiVersion: apiregistration.k8s.io/v1
  kind: APIService
  metadata: {name: v1.served.example.com}
  spec: {group: served.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: {namespace: examples, name: absent}}
  status: {conditions: [*condition]}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: things.example.com}
  spec:
    group: example.com
    scope: Namespaced
    names: {plural: things, kind: Thing}
    conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {service: {namespace: examples, name: absent}}}}
    versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, properties: {a: {type: string, externalDocs: {url: a}}}, x-kubernetes-validations: [{rule: "true"}]}}
      subresources: {status: {}, scale: {specReplicasPath: .spec.a, statusReplicasPath: .status.a}}
      additionalPrinterColumns: [{name: a, type: string, jsonPath: .a}]
      selectableFields: [{jsonPath: .a}]
  status: {storedVersions: [v1], acceptedNames: {plural: things, kind: Thing}, conditions: [*condition]}
- {apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: a}, spec: {selectors: [*device-selector]}}
- {apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: configured}, spec: {config: [*opaque]}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: a}, spec: {spec: {devices: {requests: [*device-request]}}}}
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaim
  metadata: {name: a}
  spec: {devices: {requests: [*device-request]}}
  status:
    allocation: {devices: {results: [{<<: *device, request: a}], config: [{<<: *opaque, source: FromClass}]}}
    reservedFor: [{apiGroup: example.com, resource: things, name: a, uid: a}]
    devices: [{<<: *device, networkData: {interfaceName: a}}]
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaim
  metadata: {name: alternatives}
  spec:
    devices:
      requests: [{name: a, firstAvailable: [{name: a, deviceClassName: a}]}]
      constraints: [{matchAttribute: example.com/a}]
      config: [*opaque]
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  metadata: {name: a}
  spec:
    driver: example.com
    nodeName: a
    pool: {name: a, generation: 1, resourceSliceCount: 1}
    devices: [{name: a, attributes: {a: {int: 1}}, capacity: {b: {value: "1"}}}]

# Only this subresource can add them.
ephemeralContainers: [{<<: *container, name: debug}]
