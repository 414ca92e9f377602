# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
# needs: openssl ss
# Webhooks behind `openssl s_server`: what upstream accepts works, or the error names what mbedTLS lacks.
pki=$(mktemp -d "$WORK/pki.XXXXXX") address=172.30.0.1 port=9450 hook=
system_cas=${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}
trap 'kill $hook 2> /dev/null || true; umount "$system_cas" 2> /dev/null || true
  k delete validatingwebhookconfiguration tls > /dev/null 2>&1 || true' EXIT
k label namespace "$NS" tls-hook=yes
kn apply -f - <<Y
{apiVersion: v1, kind: Service, metadata: {name: hook}, spec: {ports: [{name: https, port: 443}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: hook, labels: {kubernetes.io/service-name: hook}}
addressType: IPv4
ports: [{name: https, port: $port}]
endpoints: [{addresses: [$address]}]
Y
by_address="url: 'https://$address:$port/'" by_name="service: {namespace: $NS, name: hook}"

certificate() {  # certificate NAME KEY ISSUER EXTENSION...: KEY is a curve, rsa or ed25519; the issuer "-" is itself
  local options=(-newkey "$2") extension
  [[ $2 != P-* ]] || options=(-newkey ec -pkeyopt "ec_paramgen_curve:$2")
  [ "$3" = - ] || options+=(-CA "$pki/$3.crt" -CAkey "$pki/$3.key")
  for extension in "${@:4}"; do options+=(-addext "$extension"); done
  openssl req -config /dev/null -x509 -nodes -days 30 -subj "/CN=$1" -keyout "$pki/$1.key" -out "$pki/$1.crt" "${options[@]}" 2> /dev/null
}
ca() { certificate "$@" basicConstraints=critical,CA:true; }
leaf() { certificate "$@" "subjectAltName=IP:$address,DNS:hook.$NS.svc"; }
listening() { ss -Hltn "sport = $port" | grep -q .; }
serve() {  # serve LEAF [OPTION...]
  if [ -n "$hook" ]; then kill "$hook" && wait "$hook"; fi
  python3 webhook_server.py -accept "$address:$port" -cert "$pki/$1.crt" -key "$pki/$1.key" "${@:2}" &
  hook=$!
  eventually 10 listening
}
call() {  # call TARGET CERTIFICATE...: a write that the webhook must admit, with these as its caBundle
  local bundle name
  bundle=$(for name in "${@:2}"; do cat "$pki/$name.crt"; done | base64 -w0)
  k apply -f - > /dev/null <<Y || return
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: tls}
webhooks:
- name: tls.example.com
  clientConfig: {$1, caBundle: "$bundle"}
  rules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [secrets]}]
  namespaceSelector: {matchLabels: {tls-hook: "yes"}}
  sideEffects: None
  admissionReviewVersions: [v1]
  timeoutSeconds: 30
Y
  kn create secret generic probe --dry-run=server 2>&1
}
admits() { contains "$1" "$(call "${@:2}" || true)" "the webhook answered"; }  # admits WHAT TARGET CERTIFICATE...

ca root P-256 -
ca other P-256 -
for key in P-256 P-384 P-521 rsa; do
  leaf "$key" "$key" root
  serve "$key"
  admits "$key" "$by_address" root
done
serve P-521 -tls1_2
admits "P-521 with TLS 1.2" "$by_address" root
refuses "signed by an unknown authority" call "$by_address" other

serve P-256 -tls1_3
finding=$("$CORACLE" check --disable-agent --data-dir "$pki" | grep "^TLS 1.3" || true)
if [ -n "${EXPECT_TLS13:-}" ] || openssl s_client -tls1_3 -connect 127.0.0.1:6443 < /dev/null > /dev/null 2>&1; then
  contains "coracle check" "$finding" " ok "
  admits "only TLS 1.3" "$by_address" root
else
  contains "coracle check" "$finding" " limited "
  refuses "this build has no TLS 1.3 (it uses mbedTLS 2.28" call "$by_address" root
fi

leaf ed25519 ed25519 root
ca ed25519-root ed25519 -
serve ed25519
refuses "Ed25519" call "$by_address" root
refuses "but not Ed25519" call "$by_address" ed25519-root
request=$(openssl req -new -key "$pki/ed25519.key" -subj /CN=somebody | base64 -w0)
refuses "Ed25519 and Ed448 keys are not supported" k create -f - <<Y
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: {name: ed25519}
spec: {request: $request, signerName: kubernetes.io/kube-apiserver-client, usages: [client auth]}
Y

serve P-256
printf -- '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n' > "$pki/unreadable.crt"
admits "unusable certificates in the bundle" "$by_address" unreadable ed25519-root root
refuses "cannot load any CA certificate" call "$by_address" unreadable
admits "the server's own certificate as the bundle" "$by_address" P-256
refuses "signed by an unknown authority" call "$by_address" P-384

ca intermediate P-256 root
leaf chained P-256 intermediate
serve chained -cert_chain "$pki/intermediate.crt"
admits "a chain" "$by_name" root
admits "the first certificate of a chain as the bundle" "$by_name" chained
refuses "signed by an unknown authority" call "$by_name" other P-256

constrained() {  # constrained ISSUER CONSTRAINTS: serves a certificate from a new CA, "limited"
  ca limited P-256 "$1" "nameConstraints=$2"
  leaf below-limited P-256 limited
  if [ "$1" = - ]; then serve below-limited; else serve below-limited -cert_chain "$pki/limited.crt"; fi
}
constrained - "critical,permitted;DNS:SVC,permitted;IP:172.30.0.0/255.255.0.0,excluded;DNS:ook.$NS.svc"
admits "a permitted name" "$by_name" limited
admits "a permitted address" "$by_address" limited
constrained - "critical,permitted;DNS:example.com,permitted;IP:172.31.0.0/255.255.0.0"
refuses "name constraints of the CA do not permit hook.$NS.svc" call "$by_name" limited
refuses "name constraints of the CA do not permit $address" call "$by_address" limited
constrained root "excluded;DNS:.svc"
refuses "name constraints of the CA do not permit" call "$by_name" root
admits "an address, if only names are constrained" "$by_address" root
ca policy P-256 root
ca issuing P-256 policy
leaf deep P-256 issuing
cat "$pki"/{policy,other,issuing}.crt > "$pki/swapped.crt"
serve deep -cert_chain "$pki/swapped.crt"
admits "intermediates in the wrong order" "$by_name" root
ca unrelated P-256 -
refuses "signed by an unknown authority" call "$by_name" unrelated

constrained root "critical,permitted;DNS:svc"
admits "critical constraints of an intermediate CA" "$by_name" root
constrained root "critical,permitted;DNS:example.com"
refuses "name constraints of the CA do not permit" call "$by_name" root
ca policy P-256 root certificatePolicies=critical,1.2.3.4 policyConstraints=critical,inhibitPolicyMapping:0
leaf below-policy P-256 policy
serve below-policy -cert_chain "$pki/policy.crt"
admits "critical policies of an intermediate CA" "$by_name" root
ca strange P-256 root 1.2.3.4=critical,ASN1:NULL
leaf below-strange P-256 strange
serve below-strange -cert_chain "$pki/strange.crt"
refuses "a critical extension that mbedTLS does not support" call "$by_name" root
for _ in {1..50}; do cat "$pki/intermediate.crt"; done > "$pki/long.crt"
serve chained -cert_chain "$pki/long.crt" -tls1_2
refuses "chain must be smaller than 16 KiB" call "$by_name" root

# Without a caBundle, the system's CA certificates count. The mount is seen only in this test's namespace.
serve chained -cert_chain "$pki/intermediate.crt"
refuses "signed by an unknown authority" call "$by_name"
cat "$system_cas" "$pki"/{unreadable,root}.crt > "$pki/system.crt"
mount --bind "$pki/system.crt" "$system_cas"
admits "a chain from a CA of the system" "$by_name"
refuses "signed by an unknown authority" call "$by_name" other
certificate misnamed P-256 root subjectAltName=DNS:example.com
serve misnamed
refuses "not valid for hook.$NS.svc" call "$by_name"
refuses "not valid for $address" call "$by_address"
constrained root "excluded;DNS:.svc"
refuses "name constraints of the CA do not permit" call "$by_name"
ca root P-256 -  # the same name with another key
leaf impostor P-256 root
serve impostor
refuses "signed by an unknown authority" call "$by_name"
