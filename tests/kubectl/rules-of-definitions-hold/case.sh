# SPDX-License-Identifier: GPL-2.0-or-later
# A definition with rules in CEL: what they forbid nobody can write, in no way; what they cannot mean is refused at once.
definition() { # RULE
  cat <<Y
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ferries.sea.example.com}
spec:
  group: sea.example.com
  scope: Namespaced
  names: {plural: ferries, singular: ferry, kind: Ferry}
  versions:
  - name: v1
    served: true
    storage: true
    selectableFields: [{jsonPath: .spec.line}]
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            x-kubernetes-validations:
            - rule: "$1"
              messageExpression: "'%d seats are too few for %d'.format([self.seats, self.crew])"
              fieldPath: .seats
            properties:
              seats: {type: integer}
              crew: {type: integer, default: 2}
              line: {type: string, pattern: '^[a-z]{1,8}$', x-kubernetes-validations: [{rule: self == oldSelf, message: line is immutable}]}
              trips: {type: integer, x-kubernetes-validations: [{rule: self > oldSelf}]}
              radio: {type: string, format: ipv4}
              stops:
                type: array
                maxItems: 20
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  required: [name]
                  x-kubernetes-validations: [{rule: "self.minute >= oldSelf.minute", message: no stop gets earlier}]
                  properties: {name: {type: string}, minute: {type: integer}}
          status:
            type: object
            x-kubernetes-validations: [{rule: "self.aboard >= 0"}]
            properties: {aboard: {type: integer}}
Y
}
refuses "undefined field 'seets'" k apply -f <(definition 'self.seets > self.crew')
refuses "Syntax error" k apply -f <(definition 'self.seats = 1')
definition 'self.seats > self.crew' | k apply -f -
k wait --for=condition=Established crd/ferries.sea.example.com --timeout=120s
ferry() { printf -- '---\n{apiVersion: sea.example.com/v1, kind: Ferry, metadata: {name: %s}, spec: {%s}}' "$1" "$2"; }
refuses "spec.seats: Invalid value: \"object\": 1 seats are too few for 2" kn create -f <(ferry a 'seats: 1')
refuses "should match '^[a-z]{1,8}\$'" kn create -f <(ferry a 'seats: 9, line: A1')
refuses "must be of type ipv4" kn create -f <(ferry a 'seats: 9, radio: 10.0.0')
kn create -f <(ferry a 'seats: 9, line: north, stops: [{name: pier, minute: 5}, {name: rock, minute: 9}]')
kn create -f <(ferry b 'seats: 9, line: south')
refuses "line is immutable" kn patch ferry a --type=merge -p '{"spec":{"line":"south"}}'
refuses "spec.stops[1]: Invalid value: \"object\": no stop gets earlier" \
  kn patch ferry a --type=json -p '[{"op":"replace","path":"/spec/stops","value":[{"name":"rock","minute":9},{"name":"pier","minute":4}]}]'
kn patch ferry a --type=merge -p '{"spec":{"stops":[{"name":"rock","minute":9},{"name":"pier","minute":6},{"name":"dock","minute":1}]}}'
# This rule also fails for a value that stays, which does not make the stored object invalid.
kn create -f <(ferry c 'seats: 9, line: north, trips: 10')
refuses "failed rule: self > oldSelf" kn patch ferry c --type=merge -p '{"spec":{"trips":9}}'
kn patch ferry c --type=merge -p '{"spec":{"trips":11}}'
kn delete ferry c
refuses "too few" kn apply --server-side --force-conflicts -f <(ferry a 'seats: 0')
refuses "failed rule: self.aboard >= 0" kn patch ferry a --subresource=status --type=merge -p '{"status":{"aboard":-1}}'
kn patch ferry a --subresource=status --type=merge -p '{"status":{"aboard":3}}'
equal selected "$(kn get ferries --field-selector spec.line=north -o name)" ferry.sea.example.com/a
equal others "$(kn get ferries --field-selector spec.line!=north -o name)" ferry.sea.example.com/b
refuses "field label not supported" kn get ferries --field-selector spec.seats=9
k delete crd ferries.sea.example.com --timeout=120s
