# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Starts the registries and builds the images that the cases share. Every name leads to this namespace's own addresses:
#
#   registry-1.docker.io  docker-registry with token authentication; library/* is public, all else is alice's
#   basic.test:5001       docker-registry with htpasswd
#   mutual.test:5002      docker-registry with a private CA, which requires a client certificate
#   plain.test:5000       docker-registry without TLS; images are pushed here
#   front.test            front.py, which adds the quirks of public registries and faults to the last one
. "$TOP/tests/images/registry.sh"
HERE=$TOP/tests/images
REGISTRY=$(url_host 254)
PUSH=$(either "$REGISTRY" plain.test):5000  # skopeo takes no IPv6 address
LAYOUT=$WORK/layout
POLICY=$WORK/policy.json
echo '{"default": [{"type": "insecureAcceptAnything"}]}' > "$POLICY"

oci() { python3 "$HERE/oci.py" "$@"; }
# push SOURCE NAME [SKOPEO_OPTIONS...]
push() { skopeo copy -q --dest-tls-verify=false "${@:3}" "$1" "docker://$PUSH/$2"; }
kn() { ks "${VIA:-1}" -n "$NS" "$@"; }
# image N ARGUMENTS...: `coracle image` on host N
image() { host "$1" "$CORACLE" image "${@:2}" --data-dir "$WORK/h$1/data"; }
# offline ARGUMENTS...: `coracle image` on a store of the case's own, which has no daemon
offline() { "$CORACLE" image "$@" --data-dir "$WORK/$CASE" --run-dir "$WORK/$CASE/run"; }

# pod NAME IMAGE [CONTAINER_FIELDS [POD_FIELDS]]: on host $NODE, by default the agent
pod() {
  kn create -f - > /dev/null << YAML
---
{apiVersion: v1, kind: Pod, metadata: {name: "$1"}, spec: {nodeName: "h${NODE:-4}", terminationGracePeriodSeconds: 1,
 containers: [{name: main, image: "$2", ${3:-}}], ${4:-}}}
YAML
}
# "Running", or why the container waits or has ended; both reasons of a failed pull are "PullFailed"
# shellcheck disable=SC2016
state() {
  kn get pod "$1" -o go-template='{{range .status.containerStatuses}}{{range $k, $v := .state}}{{or $v.reason $k}}{{end}}{{end}}' |
    sed 's/running/Running/; s/ErrImagePull\|ImagePullBackOff/PullFailed/'
}
events() { kn get events --field-selector "involvedObject.name=$1" -o go-template='{{range .items}}{{.reason}}: {{.message}}{{"\n"}}{{end}}'; }
has_event() { contains "events of $1" "$(events "$1")" "$2"; }
await_event() {
  local until; until=$(deadline "${3:-15}")
  until (has_event "$1" "$2") 2> /dev/null || [ $SECONDS -ge "$until" ]; do sleep 0.2; done
  has_event "$1" "$2"
}

# insert_card N SIZE: the data directory of a host that is off becomes an ext4 file system of its own
insert_card() {
  mkdir -p "$WORK/h$1/data"
  truncate -s "$2" "$WORK/h$1/card"
  mkfs.ext4 -q -m 0 -N 20000 "$WORK/h$1/card"
  mount -o loop "$WORK/h$1/card" "$WORK/h$1/data"
}

# own_agent N [OPTIONS...]: a further node for this case, whose data directory is an ext4 file system of 160 MiB
own_agent() {
  own_hosts "$1"
  trap 'drop_own_hosts $?; kn delete pod --all --force &> /dev/null; ks 1 delete node "h$OWN" > /dev/null
    umount -l "$WORK/h$OWN/data"' EXIT
  crash "$1"
  insert_card "$1" 160M
  boot "$1"
  start_agent "$@" --join "$(address 1)" --token "$(new_token agent)"
  eventually 20 image "$1" ls
}

# power_cut N: the card loses all that was not synced; then the host boots, without its daemon.
power_cut() {
  python3 -c 'import fcntl, os, struct, sys  # EXT4_IOC_SHUTDOWN, without a flush of the journal
fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587D, struct.pack("I", 2))' "$WORK/h$1/data"
  crash "$1"
  umount -l "$WORK/h$1/data"
  cp --sparse=always "$WORK/h$1/card" "$WORK/h$1/card.next"
  mv "$WORK/h$1/card.next" "$WORK/h$1/card"
  mount -o loop "$WORK/h$1/card" "$WORK/h$1/data"
  boot "$1"
}

start_registries() {
  local tls="tls: {certificate: $PKI/server.crt, key: $PKI/server.key}"
  ip addr add 172.30.0.253/24 dev br0
  ip addr add fd30::253/64 dev br0 nodad preferred_lft 0
  cat >> /etc/hosts << HOSTS

$(address 254) registry-1.docker.io basic.test mutual.test plain.test proxy.test misnamed.test
$(address 253) auth.test front.test cdn.test upstream.test
HOSTS
  make_ca public
  make_ca private
  make_ca tokens
  cat "$PKI/public.crt" >> /etc/ssl/certs/ca-certificates.crt
  make_certificate server public "$(printf 'DNS:%s,' registry-1.docker.io {basic,auth,front,cdn,upstream}.test)IP:fd30::254"
  make_certificate mutual private DNS:mutual.test
  make_certificate client private DNS:client.test
  # shellcheck disable=SC2016  # bcrypt of "wonderland"
  echo 'alice:$2b$04$qJ3YiTlZxt5IBOHrjC5l1.wdT1oRzsNgopjlLIKzTdlQe.Je.uzSa' > "$WORK/htpasswd"
  start_registry plain "$PUSH" ""
  start_registry hub "$REGISTRY:443" "$tls" \
    "auth: {token: {realm: 'https://auth.test/token', service: hub, issuer: tests, rootcertbundle: $PKI/tokens.crt}}"
  start_registry basic "$REGISTRY:5001" "$tls" "auth: {htpasswd: {realm: tests, path: $WORK/htpasswd}}"
  start_registry mutual "$REGISTRY:5002" "tls: {certificate: $PKI/mutual.crt, key: $PKI/mutual.key, clientcas: [$PKI/private.crt]}"
  python3 "$HERE/front.py" "$(address 253)" "$PUSH" "$WORK" > "$WORK/front.log" 2>&1 &
  disown $!
  eventually 10 is_listening "$(url_host 253):443"
}

# The packages are only unpacked, so this does what their installation scripts would.
build_images() {
  local stage=$WORK/stage applet
  umoci init --layout "$LAYOUT"
  umoci new --image "$LAYOUT:box"
  mkdir -p "$stage"/box/{bin,etc,tmp} "$stage"/nginx/{etc/nginx/sites-enabled,var/www/html,run} "$stage/mosquitto/etc"
  cp "$ROOTFS/base/bin/busybox" "$stage/box/bin/"
  for applet in $("$stage/box/bin/busybox" --list | grep -vx busybox); do ln -s busybox "$stage/box/bin/$applet"; done
  chmod 1777 "$stage/box/tmp"
  printf '%s\n' root:x:0:0::/root:/bin/sh www-data:x:33:33::/:/bin/false mosquitto:x:100:100::/:/bin/false > "$stage/box/etc/passwd"
  printf '%s\n' root:x:0: www-data:x:33: mosquitto:x:100: > "$stage/box/etc/group"
  add_layer "$LAYOUT:box" "$stage/box"
  umoci config --image "$LAYOUT:box" --config.env PATH=/usr/sbin:/usr/bin:/bin --config.cmd sleep --config.cmd 100000
  umoci tag --image "$LAYOUT:box" base
  add_layer "$LAYOUT:base" "$ROOTFS/base"

  umoci config --image "$LAYOUT:base" --tag nginx --config.cmd nginx --config.cmd -g --config.cmd 'daemon off;' --config.stopsignal SIGQUIT
  ln -s ../sites-available/default "$stage/nginx/etc/nginx/sites-enabled/"
  cp "$ROOTFS/nginx/usr/share/nginx/html/index.html" "$stage/nginx/var/www/html/"
  add_layer "$LAYOUT:nginx" "$ROOTFS/nginx"
  add_layer "$LAYOUT:nginx" "$stage/nginx"

  umoci config --image "$LAYOUT:base" --tag mosquitto --config.user mosquitto --config.cmd mosquitto --config.cmd -c --config.cmd /etc/broker.conf
  printf 'listener 1883\nallow_anonymous true\n' > "$stage/mosquitto/etc/broker.conf"
  add_layer "$LAYOUT:mosquitto" "$ROOTFS/mosquitto"
  add_layer "$LAYOUT:mosquitto" "$stage/mosquitto"

  push "oci:$LAYOUT:box" library/box:1
  push "oci:$LAYOUT:nginx" library/nginx:latest --format v2s2
  push "oci:$LAYOUT:mosquitto" library/mosquitto:2
}

for n in $SERVERS; do insert_card "$n" 1G; done
private_etc
start_registries
build_images
