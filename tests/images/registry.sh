# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the image tests and the image benchmark, inside their own namespaces: certificates, registries and builders.
export PATH=$TOP/build/image-tools/bin:$PATH PYTHONDONTWRITEBYTECODE=1
unset HTTPS_PROXY https_proxy HTTP_PROXY http_proxy NO_PROXY no_proxy SSL_CERT_FILE
PKI=$WORK/pki
ROOTFS=$TOP/build/image-tools/rootfs

# Gives this mount namespace an /etc of its own.
private_etc() {
  mkdir -p /run/etc/{upper,work}
  mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/etc/upper,workdir=/run/etc/work /etc
  ldconfig -X "$TOP"/build/image-tools/host/{usr/,}lib/*-linux-gnu* 2> /dev/null || true  # buildah runs itself without an environment
  rm -rf /etc/coracle
  mkdir -p /etc/coracle "$PKI"
}

# make_ca NAME
make_ca() {
  openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj "/CN=$1" -keyout "$PKI/$1.key" -out "$PKI/$1.crt" 2> /dev/null
}

# make_certificate NAME CA SUBJECT_ALT_NAMES
make_certificate() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj "/CN=$1" -CA "$PKI/$2.crt" \
    -CAkey "$PKI/$2.key" -addext "subjectAltName=$3" -addext basicConstraints=CA:FALSE -keyout "$PKI/$1.key" \
    -out "$PKI/$1.crt" 2> /dev/null
}

is_listening() { local at=${1%:*}; (exec 3<> "/dev/tcp/${at//[][]/}/${1##*:}") 2> /dev/null; }

# start_registry NAME ADDRESS:PORT HTTP_KEYS [MORE_YAML]: all registries serve the same images.
start_registry() {
  cat > "$WORK/$1.yml" << YAML
version: 0.1
log: {level: error}
storage: {filesystem: {rootdirectory: "$WORK/registry"}}
http: {addr: "$2", secret: test, $3}
${4:-}
YAML
  docker-registry serve "$WORK/$1.yml" > "$WORK/$1.log" 2>&1 &
  disown $!
  eventually 10 is_listening "$2"
}

skopeo() { command skopeo --insecure-policy --tmpdir "$WORK" "$@"; }

# add_layer LAYOUT:TAG DIRECTORY: copies the directory over the image's root, as a new layer.
add_layer() {
  umoci unpack --image "$1" "$WORK/bundle"
  cp -a --remove-destination "$2/." "$WORK/bundle/rootfs/"
  umoci repack --image "$1" "$WORK/bundle"
  rm -rf "$WORK/bundle"
}

# publish_version LAYOUT:TAG REFERENCE ARGUMENTS...: pushes that image with a layer of versions.py as zstd:chunked.
# This skopeo lacks the flag to force that format, which matters only for layers that the registry already has.
publish_version() {
  python3 "$TOP/tests/images/versions.py" "${@:3}" > "$WORK/version.tar"
  umoci raw add-layer --image "$1" --tag version "$WORK/version.tar"
  skopeo-chunked --insecure-policy --tmpdir "$WORK" copy -q --dest-tls-verify=false \
    --all --format oci --dest-compress-format zstd:chunked "oci:${1%:*}:version" "docker://$2"
}

# count_uplink PORT: from now on, uplink_bytes prints the size of all IP packets from and to this port.
count_uplink() {
  nft "add table inet uplink; add counter inet uplink both
    add chain inet uplink out { type filter hook output priority 0; }; add rule inet uplink out tcp sport $1 counter name both
    add chain inet uplink in { type filter hook input priority 0; }; add rule inet uplink in tcp dport $1 counter name both"
}
uplink_bytes() { nft list table inet uplink | sed -n 's/.* bytes \([0-9]*\).*/\1/p'; }
