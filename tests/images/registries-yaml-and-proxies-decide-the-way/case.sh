# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
config=/etc/coracle/registries.yaml
trap 'rm -f $config' EXIT
oci make small "$WORK/routed"
oci push "$WORK/routed" "$PUSH/mirror/team/app"
name=mirror/team/app:1

refuses 'the server responded in plain HTTP (to allow that' offline pull "plain.test:5000/$name"
refuses 'signed by an unknown authority' offline pull "mutual.test:5002/$name"
refuses 'not valid for misnamed.test' offline pull "misnamed.test:5001/$name"
refuses 'DNS lookup' offline pull "absent.test/$name"
echo "configs: {'mutual.test:5002': {tls: {ca_file: $PKI/private.crt}}}" > $config
refuses 'may require a client certificate' offline pull "mutual.test:5002/$name"

cat > $config << YAML
mirrors:
  docker.io:
    endpoint: ["https://basic.test:1", "https://basic.test:5001"]
    rewrite: {"^team/(.*)": "mirror/team/\$1"}
  plain.test:5000:
    endpoint: ["http://plain.test:5000"]
configs:
  basic.test:5001:
    auth: {username: alice, password: wonderland}
  misnamed.test:5001:
    auth: {auth: $(printf alice:wonderland | base64)}
    tls: {insecure_skip_verify: true}
  mutual.test:5002:
    tls: {ca_file: $PKI/private.crt, cert_file: $PKI/client.crt, key_file: $PKI/client.key}
YAML
for registry in plain.test:5000 mutual.test:5002 misnamed.test:5001; do
  contains "$registry" "$(offline pull "$registry/$name")" "pulled $registry/$name"
done
# A running daemon follows the file. The second mirror has this image, and Docker Hub has not.
contains rewrite "$(image 4 pull team/app:1)" "pulled docker.io/team/app:1"
echo 'mirrors: {docker.io: {endpoint: ["https://front.test/v2/exhausted"]}}' > $config
contains "the registry itself is the last resort" "$(offline pull box:1)" "pulled docker.io/library/box:1"
echo 'mirrors: {docker.io: {endpoints: []}}' > $config
refuses "$config: mirrors: docker.io: ignored the unknown key \"endpoints\"" image 4 pull absent:1
echo 'mirrors: {docker.io: {endpoint: a}}' > $config
refuses "$config: mirrors: docker.io: endpoint: must be a list" image 4 pull box:1
rm $config

# A registry on this machine needs no configuration, with TLS or without.
start_registry local-plain 127.0.0.1:5003 ""
start_registry local-tls 127.0.0.1:5004 "tls: {certificate: $PKI/mutual.crt, key: $PKI/mutual.key}"
for registry in localhost:5003 127.0.0.1:5003 localhost:5004; do
  contains "$registry" "$(offline pull "$registry/$name")" "pulled $registry/$name"
done
refuses '404 Not Found' offline pull localhost:5003/absent:1
refuses 'private-registry: /absent.yaml: no such file' "$CORACLE" server --data-dir "$WORK/unused" --private-registry /absent.yaml
test ! -e "$WORK/unused"

# Only the proxy can reach the registries from this host.
own_hosts 9
trap 'drop_own_hosts $?; kill "$proxy"' EXIT
printf '%s\n' 'Port 3128' 'Listen 172.30.0.254' 'BasicAuth alice wonderland' 'LogLevel Connect' > "$WORK/tinyproxy.conf"
tinyproxy -d -c "$WORK/tinyproxy.conf" > "$WORK/tinyproxy.log" 2>&1 &
proxy=$!
eventually 10 is_listening 172.30.0.254:3128
filter 9 "" "tcp dport 443 reject with tcp reset"
refuses 'connection refused' image 9 pull box:1
HTTPS_PROXY=proxy.test:3128 refuses 'proxy authentication required' image 9 pull box:1
export https_proxy=http://alice:wonderland@proxy.test:3128
NO_PROXY=.docker.io refuses 'connection refused' image 9 pull box:1
contains proxied "$(NO_PROXY=other.test image 9 pull box:1)" "pulled docker.io/library/box:1"
unset https_proxy
mend 9

make_clock
jump 9 -864000
refuses 'the clock of this node is behind: it reads' shifted image 9 pull nginx
jump 9 8640000
refuses 'the certificate expired at' shifted image 9 pull nginx
