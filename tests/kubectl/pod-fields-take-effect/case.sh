# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016
# Fields of a Pod that no other case tries, each seen from inside a container or in the kernel.
pod() {  # pod NAME POD_FIELDS CONTAINER...: prints a manifest
  local name=$1 fields=$2
  shift 2
  printf -- '---\n{apiVersion: v1, kind: Pod, metadata: {name: %s}, spec: {terminationGracePeriodSeconds: 0, %s, containers: [%s]}}\n' \
    "$name" "$fields" "$(IFS=,; echo "$*")"
}
container() { echo "{name: $1, image: 'coracle.local/demo:1', command: [sh, -c, \"$2\"]${3:+, $3}}"; }  # container NAME SCRIPT [FIELDS]
inside() { kn exec "$1" -c main -- sh -c "$2"; }                                                        # inside POD SCRIPT
field() { kn get pod "$1" -o "jsonpath={$2}"; }                                                         # field POD PATH
has() { [[ $(field "$1" "$2") == *"$3"* ]]; }
idle='exec sleep 9999'
work='volumeMounts: [{name: work, mountPath: /shared}]'
work_volume='volumes: [{name: work, emptyDir: {}}]'
from_file() { echo "{name: $1, valueFrom: {fileKeyRef: {volumeName: work, path: $2, key: $1${3:+, $3}}}}"; }  # ... KEY PATH [FIELD]
on_42() { echo "restartPolicy: Never, restartPolicyRules: [{action: $1, exitCodes: {operator: In, values: [42]}}]"; }

outer=$WORK/$NS-outer
mkdir -p "$outer/inner"
mount -t tmpfs inner "$outer/inner"
trap 'umount "$outer/inner"' EXIT
printf '%s\n' '# a comment' "FIRST='one'" "SECOND='two" "lines' # another" > "$outer/env"
kn create service clusterip linked --tcp=80

{
  pod named "hostnameOverride: other.example, hostname: ignored, subdomain: sub, shareProcessNamespace: true, enableServiceLinks: false,
    readinessGates: [{conditionType: example.com/gate}], securityContext: {runAsUser: 5, runAsGroup: 6, fsGroup: 7, supplementalGroups: [8]}" \
    "$(container main "$idle")" "$(container second 'exec sleep 8888')"
  pod full "hostname: a, subdomain: b, setHostnameAsFQDN: true, hostIPC: true,
    initContainers: [$(container write 'cp /plain/env /shared; ln -s /etc/passwd /shared/link' \
      'volumeMounts: [{name: work, mountPath: /shared}, {name: outer, mountPath: /plain}]')],
    volumes: [{name: work, emptyDir: {medium: Memory}}, {name: outer, hostPath: {path: $outer}}]" \
    "$(container main "$idle" "env: [$(from_file SECOND env), $(from_file NONE absent 'optional: true')],
      volumeMounts: [{name: outer, mountPath: /plain, readOnly: true}, {name: outer, mountPath: /whole, readOnly: true, recursiveReadOnly: Enabled}]")" \
    "$(container missing "$idle" "env: [$(from_file THIRD env)]")" "$(container outside "$idle" "env: [$(from_file root link)]")"
  pod long "hostname: $(printf 'h%.0s' {1..50}), subdomain: b, setHostnameAsFQDN: true" "$(container main "$idle")"
  pod pooled 'resources: {limits: {cpu: 200m, memory: 32Mi}, requests: {cpu: 200m, memory: 32Mi}}' \
    "$(container main "$idle" 'env: [{name: LIMIT, valueFrom: {resourceFieldRef: {resource: limits.memory}}}]')" \
    "$(container small "$idle" 'resources: {limits: {memory: 8Mi}}')"
  pod again "restartPolicy: Always, $work_volume" \
    "$(container main '[ -e /shared/ran ] && exit 3; touch /shared/ran; exit 42' "$work, $(on_42 Restart)")"
  pod together "restartPolicy: Never, $work_volume, initContainers: [$(container init 'echo init >> /shared/log' "$work")]" \
    "$(container main "echo main >> /shared/log; $idle" "$work")" \
    "$(container trigger "[ -e /shared/ran ] && $idle; until grep -q main /shared/log; do sleep 0.1; done; touch /shared/ran; exit 42" \
      "$work, $(on_42 RestartAllContainers)")"
  pod probed 'restartPolicy: Never' "$(container main 'echo > /www/index.html; exec httpd -f -p 80 -h /www -r r -c /conf/httpd' \
    "volumeMounts: [{name: conf, mountPath: /conf}], readinessProbe: {periodSeconds: 1, successThreshold: 2,
      httpGet: {port: 80, httpHeaders: [{name: Authorization, value: Basic $(printf a:b | base64)}]}}")" |
    sed 's/restartPolicy: Never/volumes: [{name: conf, configMap: {name: httpd}}]/'
  pod huge 'nodeName: node-1' "$(container main "$idle" 'resources: {limits: {hugepages-2Mi: 2Mi, memory: 8Mi}}')"
  pod armored 'securityContext: {appArmorProfile: {type: Localhost, localhostProfile: not-loaded}}' "$(container main "$idle")"
  pod csi 'volumes: [{name: v, csi: {driver: example.com}}]' "$(container main "$idle" 'volumeMounts: [{name: v, mountPath: /v}]')"
  pod reader 'restartPolicy: Never' "$(container main 'while read -r line; do echo got $line; done' 'stdin: true')"
  pod once 'restartPolicy: Never' "$(container main cat 'stdin: true, stdinOnce: true')"
} > "$WORK/$NS.yaml"
kn create configmap httpd --from-literal=httpd=/:a:b
kn create -f "$WORK/$NS.yaml"
kn wait --for=condition=ContainersReady pod/{named,pooled,probed,reader,once} --timeout=120s

equal "hostnameOverride" "$(inside named 'hostname; tail -n 1 /etc/hosts | cut -f2-' | xargs)" "other.example other.example"
contains "shareProcessNamespace" "$(inside named ps)" "sleep 8888"
lacks "enableServiceLinks: false" "$(inside named env)" LINKED_
contains "enableServiceLinks by default" "$(inside pooled env)" LINKED_SERVICE_HOST
equal "the status's user" "$(field named '.status.containerStatuses[0].user.linux')" '{"gid":6,"supplementalGroups":[6,7,8],"uid":5}'
equal "a token with fsGroup" "$(inside named 'stat -Lc "%a %u %g" /var/run/secrets/kubernetes.io/serviceaccount/token')" "640 5 7"
equal "a readiness gate" "$(field named '.status.conditions[?(@.type=="Ready")].reason')" ReadinessGatesNotReady
kn patch pod named --subresource=status -p '{"status": {"conditions": [{"type": "example.com/gate", "status": "True"}]}}'
kn wait --for=condition=Ready pod/named --timeout=120s

eventually 20 inside full true
equal "setHostnameAsFQDN" "$(inside full hostname)" "a.b.$NS.svc.cluster.local"
equal "hostIPC" "$(inside full 'readlink /proc/self/ns/ipc')" "$(readlink /proc/self/ns/ipc)"
equal "fileKeyRef" "$(inside full 'echo "$SECOND ${NONE-unset}"')" $'two\nlines unset'
eventually 10 has full '.status.containerStatuses[1].state.waiting.message' 'key "THIRD" not found'
eventually 10 has full '.status.containerStatuses[2].state.waiting.message' 'cannot read file "link"'
inside full 'touch /plain/inner/file'
refuses "Read-only" inside full 'touch /whole/inner/file'
equal "recursiveReadOnly" "$(field full '.status.containerStatuses[0].volumeMounts[0:2].recursiveReadOnly')" "Disabled Enabled"

limit() {  # limit GROUP_BELOW_THE_POD
  local group
  group=$CGROUP_PARENT/pod$(field pooled .metadata.uid)/$1
  cat "/sys/fs/cgroup/memory/$group/memory.limit_in_bytes" 2> /dev/null || cat "/sys/fs/cgroup/$group/memory.max"
}
equal "the class by spec.resources" "$(field pooled .status.qosClass)" Guaranteed
equal "limits" "$(limit .) $(limit main-0) $(limit small-0) $(inside pooled 'echo $LIMIT')" "$((32 << 20)) $((32 << 20)) $((8 << 20)) $((32 << 20))"
kn patch pod pooled --subresource=resize -p '{"spec": {"resources": {"limits": {"memory": "48Mi"}, "requests": {"memory": "48Mi"}}}}'
eventually_equal 10 48Mi field pooled .status.resources.limits.memory
equal "limits after a resize" "$(limit .) $(limit main-0) $(limit small-0)" "$((48 << 20)) $((48 << 20)) $((8 << 20))"

eventually_equal 20 Failed field again .status.phase
equal "a restart rule" "$(field again '.status.containerStatuses[0].restartCount}{" "}{..state.terminated.exitCode')" "1 3"
eventually_equal 20 $'init\nmain\ninit\nmain' inside together 'cat /shared/log'
eventually_equal 10 RestartingAllContainers field together '.status.containerStatuses[0].lastState.terminated.reason'

eventually_equal 10 OutOfhugepages-2Mi field huge .status.reason
eventually 10 has armored '.status.containerStatuses[0].state.waiting.message' AppArmor
warned() { [[ $(kn get events --field-selector "involvedObject.name=$1" -o 'jsonpath={.items[*].message}') == *"$2"* ]]; }
eventually 10 warned csi "not found in the list of registered CSI drivers"
eventually 10 warned long "is too long (64 characters is the max"

echo one | timeout 120 "$KUBECTL" -n "$NS" attach -i reader
echo two | timeout 120 "$KUBECTL" -n "$NS" attach -i reader
eventually_equal 10 $'got one\ngot two' kn logs reader
echo only | timeout 120 "$KUBECTL" -n "$NS" attach -i once
eventually_equal 10 Succeeded field once .status.phase

kn create quota memory --hard=limits.memory=64Mi
eventually_equal 10 48Mi kn get quota memory -o 'jsonpath={.status.used.limits\.memory}'
pod more 'resources: {limits: {memory: 32Mi}}' "$(container main "$idle")" > "$WORK/$NS.yaml"
refuses "requested: limits.memory=32Mi" kn create -f "$WORK/$NS.yaml"
kn delete pods --all
