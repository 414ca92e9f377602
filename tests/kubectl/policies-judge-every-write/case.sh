# SPDX-License-Identifier: GPL-2.0-or-later
# ValidatingAdmissionPolicies: images without `latest`, few replicas as a ConfigMap says, warnings, deletions.
k label namespace "$NS" judged=yes
policy() { # NAME RESOURCES OPERATIONS GROUPS SPEC
  cat <<Y
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: $1.example.com}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [$4], apiVersions: [v1], operations: [$3], resources: [$2]}]}
$5
Y
}
binding() { # NAME ACTION MORE
  cat <<Y
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: $1}
spec: {policyName: $1.example.com, validationActions: [$2], matchResources: {namespaceSelector: {matchLabels: {judged: "yes"}}}${3:-}}
Y
}
# The audit log is written within half a minute: read last.
policy told configmaps CREATE '""' '
  validations: [{expression: "object.data.size() > 1", message: too little}]
  auditAnnotations: [{key: size, valueExpression: "\"has \" + string(object.data.size())"}]' | k apply -f -
binding told Audit | k apply -f -
kn create configmap heard-of --from-literal=a=b
k delete validatingadmissionpolicybinding told
policy images pods CREATE '""' '
  variables: [{name: images, expression: "object.spec.containers.map(c, c.image)"}]
  validations:
  - expression: "variables.images.all(i, i.contains(\":\") && !i.endsWith(\":latest\"))"
    messageExpression: "\"say which version: \" + variables.images.join(\", \")"
    reason: Forbidden' | k apply -f -
binding images Deny | k apply -f -
policy replicas deployments 'CREATE, UPDATE' apps '
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConditions: [{name: not-exempt, expression: "!(\"exempt\" in object.metadata.?labels.orValue({}))"}]
  validations: [{expression: "object.spec.replicas <= int(params.data.most)"}]' | k apply -f -
binding replicas Deny ", paramRef: {name: limits, parameterNotFoundAction: Deny}" | k apply -f -
equal checked "$(k get validatingadmissionpolicy replicas.example.com -o 'jsonpath={.status.observedGeneration}')" 1
refuses "undefined field 'replica'" k apply -f <(policy wrong pods CREATE '""' '
  validations: [{expression: "request.replica > 1"}]')

refuses 'say which version: nginx:latest' kn run web --image=nginx:latest --restart=Never
refuses 'is forbidden' kn run web --image=nginx --restart=Never
kn run web --image=nginx:1 --restart=Never --dry-run=server
refuses 'no params found' kn create deployment web --image=nginx:1
kn create configmap limits --from-literal=most=2
refuses "failed expression: object.spec.replicas <= int(params.data.most)" kn create deployment web --image=nginx:1 --replicas=3
kn create deployment web --image=nginx:1 --replicas=0
refuses "ValidatingAdmissionPolicy 'replicas.example.com' with binding 'replicas' denied request" \
  kn patch deployment web --type=merge -p '{"spec":{"replicas":3}}'
kn label deployment web exempt=yes
kn patch deployment web --type=merge -p '{"spec":{"replicas":3,"paused":true}}'

# Deletions, one by one and all at once; authorizer answers for whoever asks.
policy keep configmaps DELETE '""' '
  validations:
  - {expression: "object == null && oldObject.metadata.name != \"limits\"", message: limits stay}
  - {expression: "authorizer.requestResource.check(\"delete\").allowed() && !authorizer.serviceAccount(\"default\", \"default\").path(\"/metrics\").check(\"get\").allowed()"}' | k apply -f -
binding keep Deny | k apply -f -
kn create configmap other
kn delete configmap other
refuses "limits stay" kn delete configmap limits
refuses "limits stay" k delete --raw "/api/v1/namespaces/$NS/configmaps"
k create namespace judged
k label namespace judged judged=yes
k -n judged create configmap limits
k delete namespace judged --wait=false
k wait --for=condition=NamespaceDeletionContentFailure namespace/judged --timeout=120s
contains 'why it stays' "$(k get namespace judged -o 'jsonpath={.status.conditions[*].message}')" "limits stay"
k patch validatingadmissionpolicybinding keep --type=merge -p '{"spec":{"validationActions":["Warn"]}}'
contains warned "$(kn delete configmap limits 2>&1)" "Validation failed for ValidatingAdmissionPolicy 'keep.example.com' with binding 'keep': limits stay"
k wait --for=delete namespace/judged --timeout=120s

# Who may look into a Pod, and with what.
policy shells pods/exec CONNECT '""' '
  validations: [{expression: "!object.command.exists(c, c == \"sh\")", message: no shells}]' | k apply -f -
binding shells Deny | k apply -f -
kn run talker --image=coracle.local/demo:1 --restart=Never -- sleep 1000
kn wait --for=condition=Ready pod/talker --timeout=120s
equal "what is allowed" "$(kn exec talker -- echo hello)" hello
refuses "no shells" kn exec talker -- sh -c 'echo hello'
kn delete pod talker --grace-period=0 --force --wait=false
k delete validatingadmissionpolicybinding images replicas keep shells
k delete validatingadmissionpolicy images.example.com replicas.example.com keep.example.com shells.example.com
kn run web --image=nginx:latest --restart=Never --dry-run=server

# What is written is changed, and the audit log tells what policies found.
k apply -f - <<Y
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: sidecar.example.com}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}
  reinvocationPolicy: IfNeeded
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration: {expression: "Object{spec: Object.spec{initContainers: [Object.spec.initContainers{name: 'mesh', image: 'mesh:1', restartPolicy: 'Always'}]}}"}
  - patchType: JSONPatch
    jsonPatch: {expression: "[JSONPatch{op: 'add', path: '/metadata/labels/' + jsonpatch.escapeKey('example.com/mesh'), value: 'yes'}]"}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: sidecar}
spec: {policyName: sidecar.example.com, matchResources: {namespaceSelector: {matchLabels: {judged: "yes"}}}}
Y
equal "a sidecar, with the mount that all get" \
  "$(kn run meshed --image=nginx:1 --dry-run=server -o 'jsonpath={.spec.initContainers[0].name} {.spec.initContainers[0].volumeMounts[0].mountPath} {.metadata.labels.example\.com/mesh}')" \
  "mesh /var/run/secrets/kubernetes.io/serviceaccount yes"
eventually 40 grep -q '"told.example.com/size":"has 1"' "$WORK/data/audit.log"
contains "what failed" "$(grep heard-of "$WORK/data/audit.log")" 'validation.policy.admission.k8s.io/validation_failure'
k delete mutatingadmissionpolicy,mutatingadmissionpolicybinding,validatingadmissionpolicy,validatingadmissionpolicybinding --all
