# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016
# Sourced by the cases with replicated claims: three emulated servers, since DRBD needs a kernel for each node.
. "$TOP/tests/boot/three_boards.sh"
export MEMORY=${MEMORY:-192}

start_boards() {  # with the images in IMAGES, and coracle.local/writer:1. With JOIN_AS=agent, only device 1 is a server.
  mkdir -p overlay/usr/bin
  g++ -static -s -O1 -o overlay/usr/bin/record_writer "$TOP/tests/replication/record_writer.cc"
  IMAGE_FILES=$PWD/overlay/usr "$TOP/tools/demo_image.sh" writer.tar coracle.local/writer:1
  IMAGES="$PWD/writer.tar ${IMAGES:-}" OVERLAY=$PWD/overlay build_image qemu-x86_64
  for n in 1 2 3; do
    board flash $n qemu-x86_64
    provision $n
    [ $n = 1 ] || { sed -i "s/^role: .*/role: ${JOIN_AS:-server}/" coracle.yaml; board provision $n coracle.yaml; }
    power_on $n
  done
  for n in 1 2 3; do wait_until_healthy $n; done
  [ -n "${JOIN_AS:-}" ] || await prints 3 voters 1
  use_server 1
}
talk_to() { k config set-cluster coracle --server "https://$(address_of "$1"):6443" > /dev/null; }  # talk_to N

new_claim() {  # new_claim NAME SIZE [CLASS]
  k apply -f - << END
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $1},
 spec: {storageClassName: ${3:-replicated}, accessModes: [ReadWriteOnce], resources: {requests: {storage: $2}}}}
END
}
deploy() {  # deploy CLAIM IMAGE COMMAND: the Pod CLAIM-0, with the claim at /data
  k apply -f - << END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: $1}
spec:
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1, coracle.io/failover: fast}}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {runAsUser: 65534}
      containers: [{name: main, image: $2, command: $3, volumeMounts: [{name: data, mountPath: /data}]}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: $1}}]
END
}

replication() { k get pvc data --request-timeout 10s -o "jsonpath={.status.conditions[?(@.type==\"Replicated\")].${1:-reason}}"; }
role_of() { on "$1" "sed -n 's/^ 0:.* ro:\([A-Za-z]*\).*/\1/p' /proc/drbd 2> /dev/null; true"; }
# Sets primary, secondary and third to the numbers of the devices, as their kernels say.
find_roles() {
  local n
  primary='' secondary='' third=''
  for n in 1 2 3; do
    case $(role_of $n) in Primary) primary+=$n ;; Secondary) secondary+=$n ;; *) third+=$n ;; esac
  done
  [ "${#primary}${#secondary}${#third}" = 111 ]
}
is_protected() { prints InSync replication && find_roles && on "$primary" 'grep -q "^ 0: cs:Connected.*UpToDate/UpToDate" /proc/drbd'; }

# The judge on this machine still hears a device that is cut off.
drop_route() { on "$1" "ip route add blackhole $(address_of "$2")"; }  # drop_route FROM TO
partition() { local n; for n in "${@:2}"; do drop_route "$1" "$n"; drop_route "$n" "$1"; done; }  # partition N OTHERS...
repair() {
  local n
  for n in 1 2 3; do
    if board running $n; then on $n 'for n in 1 2 3; do ip route del blackhole 172.30.0.1$n; done 2> /dev/null; true'; else power_on $n; fi
  done
  for n in 1 2 3; do wait_until_healthy $n > /dev/null; done
  await is_protected
}

start_writer() {
  python3 -uc 'import socket
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("172.30.0.1", 9000))
while True: print(s.recv(64).decode(), end="")' > acknowledged &
  # shellcheck disable=SC2064
  trap "kill $!" EXIT
  new_claim data 32Mi
  deploy data coracle.local/writer:1 '[record_writer, /data/records, 172.30.0.1]'
  await_writes
  await is_protected
}
await_writes() {
  local count=$(($(wc -l < acknowledged) + 3)) until=$((SECONDS + PATIENCE))
  until [ "$(wc -l < acknowledged)" -ge $count ]; do
    [ $SECONDS -lt $until ] || fail "no write is acknowledged: $(replication message)"
    sleep 0.2
  done
}
read_records() { k exec data-0 -- cat /data/records > records; }
check_records() {
  cp acknowledged expected
  await read_records
  equal "acknowledged records that are missing" "$(comm -23 <(sort expected) <(sort records) | head -n 3)" ''
  equal "writers that went on after another had begun" "$(cut -d ' ' -f 2 expected | uniq | sort | uniq -d)" ''
}
check_replicas_are_equal() {  # while nothing is mounted
  local sum='dd bs=1M count=32 < $(ls /var/lib/coracle/replicas/*/*.img) 2> /dev/null | md5sum'
  equal "the checksum of the second replica" "$(on "$secondary" "$sum")" "$(on "$primary" "$sum")"
}
