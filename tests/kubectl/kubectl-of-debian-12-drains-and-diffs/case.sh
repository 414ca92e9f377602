# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
# needs: kubectl-1.20
# kubectl 1.20 evicts with policy/v1beta1, and looks into OpenAPI v2 before a dry run of a custom resource.
old() { "$TOP/build/clients/kubectl-1.20" -n "$NS" --cache-dir "$WORK/cache-1.20" "$@"; }
trap 'k uncordon node-1; k delete crd dials.old.example.com --ignore-not-found' EXIT
contains version "$(old version --client)" v1.20.

old run drained --image coracle.local/demo:1 --labels app=drained --overrides '{"spec": {"terminationGracePeriodSeconds": 0}}' \
  --command -- sleep 3600
old wait --for=condition=Ready pod/drained --timeout=120s
contains drain "$(old drain node-1 --pod-selector app=drained --force --timeout=120s)" "pod/drained evicted"
equal "Pods after the drain" "$(old get pods -o name)" ""
old uncordon node-1

old apply -f - << 'Y'
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: dials.old.example.com}
spec:
  group: old.example.com
  scope: Namespaced
  names: {plural: dials, kind: Dial}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {level: {type: integer}}}}}}
Y
old wait --for=condition=Established crd/dials.old.example.com --timeout=120s
for level in 1 2; do
  echo "{\"apiVersion\": \"old.example.com/v1\", \"kind\": \"Dial\", \"metadata\": {\"name\": \"a\"}, \"spec\": {\"level\": $level}}" \
    > "$WORK/dial-$level.json"
done
old apply -f "$WORK/dial-1.json"
equal "no difference" "$(old diff -f "$WORK/dial-1.json")" ""
refuses "+  level: 2" old diff -f "$WORK/dial-2.json"
contains "dry run" "$(old apply --dry-run=server -f "$WORK/dial-2.json")" "configured (server dry run)"
equal "after the dry runs" "$(old get dial a -o 'jsonpath={.spec.level}')" 1
