# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: openssl go-tls-server
# Each of Coracle's TLS clients sends a request to servers of OpenSSL and Go that have one version, key type and signature scheme.
# With SYSTEM_MBEDTLS=1 it leaves out what only the bundled library can do.
own_hosts 6
. "$TOP/tests/updates/devices.sh"
mkdir -p "$WORK/$CASE"
cd "$WORK/$CASE" || exit
at=$(url_host 254) ports=() pids=()
trap 'drop_own_hosts $?; kill "${pids[@]}"; stop_serving_bundles' EXIT
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=ca -keyout ca.key -out ca.crt 2> /dev/null
for key in rsa:2048 rsa:4096 P-256 P-384 P-521; do
  options=(-newkey "$key")
  [[ $key != P-* ]] || options=(-newkey ec -pkeyopt "ec_paramgen_curve:$key")
  openssl req -config /dev/null -x509 -nodes -subj /CN=server -CA ca.crt -CAkey ca.key -addext "subjectAltName=IP:$(address 254)" \
    -keyout "$key.key" -out "$key.crt" "${options[@]}" 2> /dev/null
done
while read -r version key scheme; do
  [[ -z ${SYSTEM_MBEDTLS:-} || $version$scheme != 1.2*pss* ]] || continue
  for server in "$TOP/build/go/tls-server" "python3 $TOP/tests/tls/server.py"; do
    ports+=($((9100 + ${#ports[@]})))
    echo "${ports[-1]} is ${server##*/} with TLS $version, $key and $scheme"
    $server "$(address 254)" "${ports[-1]}" "$key" "$version" "$scheme" >> requests 2>> errors &
    pids+=($!)
  done
done << 'END'
1.2 rsa:2048 default
1.2 rsa:4096 rsa_pkcs1_sha256
1.2 rsa:2048 rsa_pkcs1_sha512
1.2 rsa:2048 rsa_pss_rsae_sha256
1.2 rsa:4096 rsa_pss_rsae_sha512
1.2 P-256 default
1.2 P-384 default
1.2 P-521 default
1.3 rsa:4096 rsa_pss_rsae_sha256
1.3 rsa:2048 rsa_pss_rsae_sha512
1.3 P-256 default
1.3 P-384 default
1.3 P-521 default
END
for port in "${ports[@]}"; do eventually 20 bash -c "exec 3<> /dev/tcp/$(address 254)/$port"; done
each() { for port in "${ports[@]}"; do echo "${1//PORT/$port}"; done; }  # each TEXT: once for every server
missing() { for port in "${ports[@]}"; do grep -q "^$port $1" requests || echo "$port"; done | xargs; }
all_got() { eventually_equal 20 '' missing "$1"; }  # all_got PATH_PREFIX

new_device 6 server
export KUBECONFIG=$WORK/h6/kubeconfig
{ echo configs:; each "  '$at:PORT': {tls: {ca_file: '$PWD/ca.crt'}}"; } > "$WORK/h6/registries.yaml"
eventually 20 nodes_ready 6 1

echo 'image pulls, S3, and commands from a laptop'
openssl rand -hex 32 > secrets.key
for port in "${ports[@]}"; do
  refuses '' on 6 image pull "$at:$port/app:1"
  refuses 403 "$CORACLE" backup list s3://bucket --etcd-s3-endpoint "$at:$port" --etcd-s3-endpoint-ca ca.crt --etcd-s3-access-key id \
    --etcd-s3-secret-key key --secrets-key secrets.key
  echo "{current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}], users: [{name: u, user: {token: t}}],
    clusters: [{name: c, cluster: {server: 'https://$at:$port', certificate-authority: ca.crt}}]}" > kubeconfig
  refuses '' "$CORACLE" update status --kubeconfig kubeconfig
done
for path in /v2/ /bucket /apis/coracle.io; do all_got $path; done

echo 'probes'
on 6 image load "$WORK/demo.tar"
k apply -f - << END
apiVersion: v1
kind: Pod
metadata: {name: probed}
spec:
  terminationGracePeriodSeconds: 0
  containers:
$(each "  - {name: cPORT, image: coracle.local/demo:1, command: [sleep, '999'],
      readinessProbe: {httpGet: {scheme: HTTPS, host: '$(address 254)', port: PORT, path: /probe}, timeoutSeconds: 30}}")
END
all_got /probe
k delete pod probed

echo 'webhooks'
k apply -f - << END
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: all}
webhooks:
$(each "- {name: pPORT.example.com, clientConfig: {url: 'https://$at:PORT/webhook', caBundle: $(base64 -w0 ca.crt)}, failurePolicy: Ignore,
    rules: [{operations: [CREATE], apiGroups: [''], apiVersions: [v1], resources: [configmaps]}], sideEffects: None,
    admissionReviewVersions: [v1], timeoutSeconds: 30}")
END
k create configmap probe --dry-run=server
all_got /webhook
k delete validatingwebhookconfiguration all

echo 'firmware bundles'
make_bundle 2
for port in "${ports[@]}"; do
  SOURCE="url: 'https://$at:$port/bundle'" apply_plan 2
  eventually 20 grep -q "^$port /bundle" requests
done

echo 'OIDC providers'
for ((first = 0; first < ${#ports[@]}; first += 8)); do  # the most issuers that a cluster can have
  printf 'apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\njwt:\n' > issuers.yaml
  for port in "${ports[@]:first:8}"; do
    echo "- {issuer: {url: 'https://$at:$port/oidc', audiences: [a], certificateAuthority: \"$(awk '{printf "%s\\n", $0}' ca.crt)\"},
      claimMappings: {username: {claim: sub, prefix: '$port:'}}}" >> issuers.yaml
  done
  stop_daemon 6
  start_device 6 --authentication-config "$PWD/issuers.yaml"
  for port in "${ports[@]:first:8}"; do eventually 20 grep -q "^$port /oidc" requests; done
done

[ -z "${SYSTEM_MBEDTLS:-}" ] || exit 0
echo 'a client updates its keys, and asks the server to do so'
eventually 20 is_ready 6
answers() { [ "$(grep -c '^HTTP/1.1 ' session)" = "$1" ]; }
mkfifo input
openssl s_client -connect "$(url_host 6):6443" -tls1_3 -msg < input > session 2>&1 &
pids+=($!)
exec 8> input
count=0
updates() { [ "$(grep -c '^>>> .*KeyUpdate' session)" = "$1" ]; }
for command in k K K; do
  echo $command >&8
  eventually 10 updates $((++count))
  printf 'GET /livez HTTP/1.1\r\nHost: h6\r\n\r\n' >&8
  eventually 10 answers $count
  echo >> session
done
equal "the server's updates" "$(grep -c '<<< .*KeyUpdate' session)" 2
