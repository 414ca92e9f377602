# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# One bit flips in each kind of object that restricts something, on the only server. Each refuses what it might have refused, names
# itself, and can be deleted or replaced. An agent that cannot list the NetworkPolicies starts no Pod.
. "$TOP/tests/cluster/backups.sh"
own_hosts 6 7
SERVERS=6
first_server 6
for name in limits quota budget closed; do k create namespace $name; done
k create -f - << END
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: no-host}, spec: {
  matchConstraints: {resourceRules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods]}]},
  validations: [{expression: '!has(object.spec.hostPID)'}]}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: no-host},
  spec: {policyName: no-host, validationActions: [Deny]}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: hook}, webhooks: [{name: a.example.com,
  admissionReviewVersions: [v1], sideEffects: None, clientConfig: {url: "https://127.0.0.1:1"},
  rules: [{apiGroups: [batch], apiVersions: [v1], operations: [CREATE], resources: [jobs]}]}]}
---
{apiVersion: v1, kind: LimitRange, metadata: {name: range, namespace: limits}, spec: {limits: [{type: Container, max: {cpu: 1}}]}}
---
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny, namespace: closed}, spec: {podSelector: {}}}
END
k -n quota create quota few --hard pods=1
k -n budget create poddisruptionbudget all --selector run=web --min-available 1
k create role reader --verb get --resource pods
k create rolebinding reader --role reader --user anna
web() { k -n "$1" run "${2:-web}" --image coracle.local/demo:1 "${@:3}" -- httpd -f -p 8080 -h /etc; }
for name in budget closed; do
  eventually 10 web $name
  k -n $name wait --for condition=Ready pod/web --timeout 60s
done
from_budget() { k -n budget exec web -- timeout 2 wget -qO /dev/null "http://$(in_url "$(k -n closed get pod web -o 'jsonpath={.status.podIP}')"):8080/hosts"; }
token=$(token_on 6 create)
stop_daemon 6
python3 "$TOP/tests/lib/damage_rows.py" "$WORK/h6/data" /registry/admissionregistration.k8s.io/{validatingadmissionpolicies/no-host,validatingwebhookconfigurations/hook} \
  /registry/{limitranges/limits/range,resourcequotas/quota/few,policy/poddisruptionbudgets/budget/all} \
  /registry/{networking.k8s.io/networkpolicies/closed/deny,rbac.authorization.k8s.io/roles/default/reader}
start_server 6
eventually 20 k get nodes

refuses 'ValidatingAdmissionPolicy "no-host" is damaged' k create configmap settings
k delete validatingadmissionpolicy no-host --wait=false
refuses 'ValidatingWebhookConfiguration "hook" is damaged' web default
k delete validatingwebhookconfiguration hook --wait=false
k create configmap settings
refuses 'LimitRange "range" in the namespace limits is damaged' web limits
k create -f - <<< '{apiVersion: v1, kind: LimitRange, metadata: {name: range, namespace: limits}, spec: {limits: []}}'
web limits web --dry-run=server
refuses 'ResourceQuota "few" in the namespace quota is damaged' web quota
k -n quota delete quota few --wait=false
web quota web --dry-run=server
refuses 'PodDisruptionBudget "all" in the namespace budget is damaged' k create --raw /api/v1/namespaces/budget/pods/web/eviction -f - \
  <<< '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "web"}}'
refuses 'Role "reader" in the namespace default is damaged' k --as anna get pod any

is_named() { node_condition 6 NetworkDegraded message | grep 'NetworkPolicy "deny" in the namespace closed is damaged'; }
eventually 20 is_named
! from_budget || fail "the Pod is not isolated"
host 7 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h7/data"
start_agent 7 --join "$(address 6)" --token "$token"
web closed late --overrides '{"spec": {"nodeName": "h7"}}'
says_why() { host 7 "$CORACLE" health --data-dir "$WORK/h7/data" 2>&1 | grep 'no new Pod starts without the policies' || [ "${PIPESTATUS[1]}" = 0 ]; }
eventually 20 says_why
! host 7 pgrep httpd || fail "the agent has started a Pod without the policies"
k -n closed delete networkpolicy deny --wait=false
eventually 20 from_budget
eventually 60 host 7 pgrep httpd
