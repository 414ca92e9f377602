# SPDX-License-Identifier: GPL-2.0-or-later
# The specs of the Pods, by name. observe.py adds the node, the image and a command that runs look.sh. Its own keys:
#   until  a Pod is recorded once its state matches this pattern (default: Ready)
#   look   a container's further commands; run: its whole script, instead of look.sh

# Users, capabilities and seccomp
plain: {containers: [{name: main, look: "calls; try 'mkdir /new'; try 'hostname other'"}]}
image-user: {containers: [{name: main, image: &configured "coracle.local/configured:1", env: [{name: BOTH, value: pod}], look: "try 'touch /state/x'"}]}
image-group: {containers: [{name: main, image: "coracle.local/with-group:1"}]}
groups:
  securityContext: {runAsUser: 1000, supplementalGroups: [5, 6], fsGroup: 2000, supplementalGroupsPolicy: Merge}
  containers:
  - {name: known, image: *configured}
  - {name: group, image: *configured, securityContext: {runAsGroup: 7}}
  - {name: unknown, securityContext: {runAsUser: 4321}, workingDir: /made/here, look: modes /made /made/here}
group-alone: {until: Ready|CreateContainer, containers: [{name: main, securityContext: {runAsGroup: 7}}]}
strict-groups:
  until: Ready|Failed|ContainerCreating
  securityContext: {supplementalGroups: [5], supplementalGroupsPolicy: Strict}
  containers: [{name: main, image: *configured}]
capabilities:
  containers:
  - {name: lower-case, securityContext: {capabilities: {drop: [all], add: [net_admin]}}}
  - {name: all-but-one, securityContext: {capabilities: {add: [ALL], drop: [CHOWN]}}}
  - {name: both, securityContext: {capabilities: {add: [SYS_TIME, KILL], drop: [KILL]}}}
  - {name: prefixed, securityContext: {capabilities: {add: [CAP_NET_ADMIN], drop: [CAP_CHOWN]}}}
  - {name: user, securityContext: {runAsUser: 1000, capabilities: {add: [NET_ADMIN]}}}
restricted:
  securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
  containers:
  - name: main
    securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
    look: calls; try 'touch /tmp/x'; try 'touch /dev/shm/x'; try 'echo > /dev/termination-log'; try 'unshare -U true'
seccomp:
  securityContext: {seccompProfile: {type: RuntimeDefault}}
  containers:
  - {name: default, look: calls}
  - {name: admin, securityContext: {capabilities: {add: [SYS_ADMIN, SYS_TIME, SYS_PTRACE, BPF, PERFMON, SYS_NICE]}}, look: calls}
  - {name: unconfined, securityContext: {seccompProfile: {type: Unconfined}}}
  - {name: localhost, securityContext: {seccompProfile: {type: Localhost, localhostProfile: no-mkdir.json}}, look: calls}
seccomp-missing: {until: CreateContainer, containers: [{name: main, securityContext: {seccompProfile: {type: Localhost, localhostProfile: none.json}}}]}
root-refused: {until: CreateContainer, securityContext: {runAsNonRoot: true}, containers: [{name: root}, {name: named, image: *configured}]}
app-armor: {until: Ready|Failed|CreateContainer|CrashLoop, containers: [{name: main, securityContext: {appArmorProfile: {type: Localhost, localhostProfile: none}}}]}

# Resources
guaranteed:
  containers:
  - {name: main, resources: {limits: {cpu: 200m, memory: 32Mi}}, volumeMounts: [{name: ram, mountPath: /ram}, {name: small, mountPath: /ram-small}]}
  - {name: tiny, resources: {limits: {cpu: 5m, memory: 16Mi}}, run: "exec sleep 9999"}
  volumes: [{name: ram, emptyDir: {medium: Memory}}, {name: small, emptyDir: {medium: Memory, sizeLimit: 1Mi}}]
burstable:
  initContainers:
  - {name: sidecar, restartPolicy: Always, resources: {requests: {cpu: 20m, memory: 1Mi}}}
  - {name: init, run: "true", resources: {requests: {cpu: 150m}}}
  containers:
  - {name: main, resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 300Mi}}, volumeMounts: [{name: ram, mountPath: /ram}]}
  volumes: [{name: ram, emptyDir: {medium: Memory}}]
pod-level:
  resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {cpu: 300m, memory: 96Mi}}
  containers:
  - name: open
    env: [{name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}]
  - {name: limited, resources: {requests: {cpu: 10m}, limits: {cpu: 200m, memory: 32Mi}}}
critical: {priorityClassName: system-node-critical, containers: [{name: main}]}
overhead: {runtimeClassName: heavy, containers: [{name: main, resources: {limits: {cpu: 100m, memory: 32Mi}}}]}
resized:
  containers:
  - {name: main, resources: {requests: {cpu: 50m, memory: 16Mi}, limits: {cpu: 200m, memory: 32Mi}}}
  - name: restarted
    resources: {requests: {cpu: 50m, memory: 16Mi}, limits: {cpu: 200m, memory: 32Mi}}
    resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]
too-large: {until: Failed, containers: [{name: main, resources: {requests: {cpu: "999"}}}]}
out-of-memory: {until: Failed, restartPolicy: Never, containers: [{name: main, run: "sleep 5; exec tail /dev/zero", resources: {limits: {memory: 16Mi}}}]}

# Namespaces, names and sysctls
host: {hostNetwork: true, hostPID: true, hostIPC: true, containers: [{name: main}]}
host-with-dns: {hostNetwork: true, dnsPolicy: ClusterFirstWithHostNet, hostAliases: [{ip: 192.0.2.7, hostnames: [plc]}], containers: [{name: main}]}
shared-processes: {shareProcessNamespace: true, containers: [{name: main}]}
named:
  hostname: first
  subdomain: group
  hostAliases: [{ip: 192.0.2.7, hostnames: [plc, plc.plant.example]}, {ip: "2001:db8::7", hostnames: [six]}]
  dnsConfig: {nameservers: [192.0.2.54], searches: [more.example], options: [{name: ndots, value: "2"}, {name: edns0}]}
  containers: [{name: main}]
qualified: {hostname: first, subdomain: group, setHostnameAsFQDN: true, dnsPolicy: Default, enableServiceLinks: false, containers: [{name: main}]}
overridden:
  hostnameOverride: meter.plant.example
  hostname: ignored
  subdomain: group
  dnsPolicy: None
  dnsConfig: {nameservers: [192.0.2.54]}
  automountServiceAccountToken: false
  containers: [{name: main}]
sysctls:
  securityContext:
    sysctls: [{name: net/ipv4/ping_group_range, value: 0 100}, {name: net.ipv4.ip_forward, value: "1"}, {name: kernel.msgmax, value: "4000"}]
  containers: [{name: main, look: show /proc/sys/kernel/msgmax}]
sysctl-refused: {until: Failed, securityContext: {sysctls: [{name: net.core.somaxconn, value: "9"}]}, containers: [{name: main}]}
wrong-node: {until: Failed, nodeSelector: {absent: label}, containers: [{name: main}]}

# Environment and volumes
environment:
  initContainers:
  - {name: write, run: "printf \"# note\\nKEY='from a file'\\n\" > /shared/env", volumeMounts: [{name: shared, mountPath: /shared}]}
  containers:
  - name: main
    envFrom: [{prefix: MAP_, configMapRef: {name: settings}}, {secretRef: {name: keys}}, {secretRef: {name: absent, optional: true}}]
    env:
    - {name: FILE, valueFrom: {fileKeyRef: {volumeName: shared, path: env, key: KEY}}}
    - {name: NO_FILE_KEY, valueFrom: {fileKeyRef: {volumeName: shared, path: env, key: OTHER, optional: true}}}
    - {name: EXPANDED, value: "$(MAP_color) $(LATER) $$(MAP_color) $(KUBERNETES_SERVICE_PORT) $(HOSTNAME)"}
    - {name: LATER, value: first}
    - {name: LATER, value: second}
    - {name: EMPTY}
    - {name: "odd name.1", value: x}
    - {name: ADDRESSES, valueFrom: {fieldRef: {fieldPath: status.podIPs}}}
    - {name: HOSTS, valueFrom: {fieldRef: {fieldPath: status.hostIPs}}}
    - {name: NO_LABEL, valueFrom: {fieldRef: {fieldPath: "metadata.labels['absent']"}}}
    - {name: CPU, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
    - {name: NO_REQUEST, valueFrom: {resourceFieldRef: {resource: requests.memory}}}
  volumes: [{name: shared, emptyDir: {}}]
files:
  containers: &files
  - name: main
    look: tree /v; show /v/pod/labels /v/pod/cpu; try 'touch /v/disk/x'; modes /v/disk/x
    volumeMounts:
    - {name: disk, mountPath: /v/disk}
    - {name: disk, mountPath: /v/sub, subPath: a/b}
    - {name: ram, mountPath: /v/ram}
    - {name: map, mountPath: /v/map}
    - {name: map, mountPath: /v/one, subPath: deep/color}
    - {name: keys, mountPath: /v/keys}
    - {name: pod, mountPath: /v/pod}
    - {name: projected, mountPath: /v/projected}
    - {name: absent, mountPath: /v/absent, subPath: key}
  volumes: &volumes
  - {name: disk, emptyDir: {}}
  - {name: ram, emptyDir: {medium: Memory}}
  - {name: map, configMap: {name: settings, items: [{key: color, path: deep/color, mode: 0400}, {key: a.b, path: other}]}}
  - {name: keys, secret: {secretName: keys, defaultMode: 0500}}
  - name: pod
    downwardAPI:
      items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}, {path: cpu, resourceFieldRef: {containerName: main, resource: requests.cpu}}]
  - {name: projected, projected: {defaultMode: 0444, sources: [{secret: {name: keys}}, {serviceAccountToken: {path: token}}]}}
  - {name: absent, configMap: {name: absent, optional: true}}
files-of-group: {securityContext: {runAsUser: 1000, fsGroup: 2000}, containers: *files, volumes: *volumes}
files-of-root-group: {securityContext: {fsGroup: 2000}, containers: *files, volumes: *volumes}
files-of-user: {securityContext: {runAsUser: 1000}, containers: *files, volumes: *volumes}
host-paths:
  containers:
  - name: main
    look: show /linked; modes /new-directory /new-file; try 'touch /read-only/x'; try 'touch /read-only/nested/x'
    volumeMounts:
    - {name: media, mountPath: /private}
    - {name: media, mountPath: /follows, mountPropagation: HostToContainer}
    - {name: media, mountPath: /read-only, readOnly: true}
    - {name: media, mountPath: /linked, subPath: link/file}
    - {name: stick, mountPath: /stick}
    - {name: directory, mountPath: /new-directory}
    - {name: file, mountPath: /new-file}
  volumes:
  - &media {name: media, hostPath: {path: /run/media}}
  - {name: stick, hostPath: {path: /run/stick/real}}
  - {name: directory, hostPath: {path: /run/made/directory, type: DirectoryOrCreate}}
  - {name: file, hostPath: {path: /run/made-file, type: FileOrCreate}}
privileged:
  securityContext: {seccompProfile: {type: RuntimeDefault}}
  containers: [{name: main, securityContext: {privileged: true}, volumeMounts: [{name: media, mountPath: /media, mountPropagation: Bidirectional}]}]
  volumes: [*media]
own-system-files:
  containers:
  - name: main
    volumeMounts: [{name: map, mountPath: /etc/hosts, subPath: color}, {name: ram, mountPath: /dev/shm}, {name: ram, mountPath: relative}]
  volumes: [{name: map, configMap: {name: settings}}, {name: ram, emptyDir: {medium: Memory, sizeLimit: 2Mi}}]
escaping-sub-path: {until: CreateContainer, containers: [{name: main, volumeMounts: [{name: media, mountPath: /x, subPath: outside}]}], volumes: [*media]}
missing-key: {until: CreateContainer, containers: [{name: main, env: [{name: A, valueFrom: {configMapKeyRef: {name: settings, key: absent}}}]}]}
missing-volume: {until: ContainerCreating, containers: [{name: main, volumeMounts: [{name: v, mountPath: /v}]}], volumes: [{name: v, secret: {secretName: absent}}]}
missing-image: {until: ErrImageNeverPull, containers: [{name: main, image: "coracle.local/absent:1", imagePullPolicy: Never}]}
invalid-image: {until: InvalidImageName, containers: [{name: main, image: "Not An Image"}]}

# Life cycle
arguments:
  until: Succeeded
  restartPolicy: OnFailure
  containers:
  - {name: neither, image: *configured, command: []}
  - {name: args, image: *configured, command: [], args: [given]}
  - {name: command, image: *configured, command: [echo, own]}
failed:
  until: Failed
  restartPolicy: Never
  containers:
  - {name: message, run: "echo why > /dev/termination-log; exit 3"}
  - {name: from-log, run: "echo last words; exit 4", terminationMessagePolicy: FallbackToLogsOnError}
  - {name: no-program, command: [/absent]}
  - {name: succeeds, run: "true"}
failed-init: {until: Failed, restartPolicy: Never, initContainers: [{name: init, run: exit 1}], containers: [{name: main}]}
waiting-init: {until: init=running, initContainers: [{name: init}, {name: second, run: "true"}], containers: [{name: main}]}
crashing: {until: main=CrashLoopBackOff/1, containers: [{name: main, run: exit 1}]}
restart-rule:
  until: Failed
  restartPolicy: Never
  containers:
  - name: main
    run: "[ -e /shared/ran ] && exit 7; touch /shared/ran; exit 42"
    restartPolicy: Never
    restartPolicyRules: [{action: Restart, exitCodes: {operator: In, values: [42]}}]
    volumeMounts: &shared [{name: shared, mountPath: /shared}]
  volumes: &empty [{name: shared, emptyDir: {}}]
restart-never: {until: main=Error.*other=running, containers: [{name: main, restartPolicy: Never, run: exit 1}, {name: other}]}
job-with-sidecar:
  until: Succeeded.*sidecar=Completed
  restartPolicy: Never
  initContainers: [{name: sidecar, restartPolicy: Always, run: "trap exit TERM; touch /shared/up; while :; do sleep 1; done", volumeMounts: *shared}]
  containers: [{name: main, run: "until [ -e /shared/up ]; do sleep 1; done", volumeMounts: *shared}]
  volumes: *empty
deadline: {until: Failed.*main=Error, activeDeadlineSeconds: 45, containers: [{name: main, run: exec sleep 9999}]}
unready: {until: main=running, readinessGates: [{conditionType: example.com/gate}], containers: [{name: main, readinessProbe: {tcpSocket: {port: 1}}}]}
not-started: {until: main=running, containers: [{name: main, startupProbe: {tcpSocket: {port: 1}, failureThreshold: 999}}]}
not-alive:
  until: Failed
  restartPolicy: Never
  containers: [{name: main, run: exec sleep 9999, livenessProbe: {tcpSocket: {port: 1}, periodSeconds: 1, failureThreshold: 1}}]
failed-hook: {until: Failed, restartPolicy: Never, containers: [{name: main, run: exec sleep 9999, lifecycle: {postStart: {exec: {command: ["false"]}}}}]}
terminal: {containers: [{name: main, tty: true, stdin: true}]}
# Deleted at the end. The main container stops only after the sidecar's preStop hook has run.
stopping:
  terminationGracePeriodSeconds: 20
  initContainers:
  - name: sidecar
    restartPolicy: Always
    run: "trap 'echo sidecar TERM >> /media/order; exit' TERM; echo END; while :; do sleep 1; done"
    lifecycle: {preStop: {exec: {command: [sh, -c, echo sidecar preStop >> /media/order]}}}
    volumeMounts: &order [{name: media, mountPath: /media}]
  containers:
  - name: main
    image: *configured
    securityContext: {runAsUser: 0}
    run: "trap 'until [ -s /media/order ]; do sleep 1; done; echo main USR1 >> /media/order; exit' USR1; echo END; while :; do sleep 1; done"
    volumeMounts: *order
  volumes: [*media]
