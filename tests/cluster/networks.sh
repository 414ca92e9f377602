# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# For cases with second interfaces. The field network 192.0.2.0/24 is the bridge `field` of the outer namespace, where a device
# at 192.0.2.1 serves DHCP, and tells HTTP clients their address.

make_field_network() {  # after own_hosts
  FIELD=$WORK/$CASE.field
  mkdir -p "$FIELD/cgi-bin"
  ip link add name field address 02:00:00:00:00:fd up type bridge
  ip addr add 192.0.2.1/24 dev field
  # shellcheck disable=SC2016
  printf '#!/bin/sh\necho; echo $REMOTE_ADDR\n' > "$FIELD/cgi-bin/client"
  chmod +x "$FIELD/cgi-bin/client"
  printf '%s\n' 'interface field' 'start 192.0.2.100' 'end 192.0.2.109' 'option subnet 255.255.255.0' 'option router 192.0.2.1' \
    'option lease 10' 'min_lease 10' "lease_file $FIELD/leases" "pidfile $FIELD/pid" > "$FIELD/udhcpd.conf"
  busybox httpd -f -p 192.0.2.1:80 -h "$FIELD" &
  FIELD_PIDS=($!)
  busybox udhcpd -f -a 1 "$FIELD/udhcpd.conf" > "$FIELD/dhcp.log" 2>&1 &
  FIELD_PIDS+=($!)
  trap 'drop_field_network $?' EXIT
}
drop_field_network() {  # drop_field_network STATUS
  local n
  [ "$1" = 0 ] || kn get events || true
  drop_own_hosts "$1"
  kill "${FIELD_PIDS[@]}"
  ip link del field
  for n in $OWN; do ks 1 delete node "h$n" --ignore-not-found; done
}

equip() {  # equip N: after each boot, gives the host Debian's plugins and the ports field0 and field1
  local port
  host "$1" sh -ec "mount -t tmpfs tmpfs /opt; mkdir -p /opt/cni/bin; ln -s '$TOP'/build/image-tools/host/usr/lib/cni/* /opt/cni/bin"
  for port in field0 field1; do
    ip link del "$port-$1" 2> /dev/null || true
    ip link add "$port-$1" up master field type veth peer name $port netns "$(cat "$WORK/h$1/init")"
    host "$1" ip link set $port up
  done
}

network() {  # network NAME MEMBERS: a definition in $NS
  kn apply -f - <<< "{apiVersion: k8s.cni.cncf.io/v1, kind: NetworkAttachmentDefinition, metadata: {name: $1},
    spec: {config: '{\"cniVersion\": \"${CNI_VERSION:-1.0.0}\", $2}'}}"
}
one_address() {  # one_address ADDRESS: IPAM in which a single leak stops the next Pod. It outlasts a power cut.
  echo "\"ipam\": {\"type\": \"host-local\", \"dataDir\": \"$FIELD/ipam\", \"subnet\": \"192.0.2.0/24\",
    \"rangeStart\": \"$1\", \"rangeEnd\": \"$1\"}"
}
leases() { find "$FIELD/ipam" -name '192.*' -printf '%f\n' | sort | xargs; }

attached_pod() {  # attached_pod NAME NODE NETWORKS
  kn create -f - <<< "{apiVersion: v1, kind: Pod, metadata: {name: $1, annotations: {k8s.v1.cni.cncf.io/networks: '$3'}},
    spec: {nodeName: $2, terminationGracePeriodSeconds: 1, containers: [{name: main, image: 'coracle.local/demo:1',
      command: [sh, -c, 'trap exit TERM; echo \$HOSTNAME > /www/index.html; httpd -p 8080 -h /www; sleep 9999 & wait']}]}}"
}
seen_as() { kn exec "$1" -- timeout 5 wget -qO- http://192.0.2.1/cgi-bin/client; }  # seen_as POD: by the device
pod_at() { ip neigh flush dev field; curl -s -m 2 "http://$1:8080"; }
network_status() {  # network_status POD: "NAME INTERFACE ADDRESS..." for each network
  kn get pod "$1" -o 'jsonpath={.metadata.annotations.k8s\.v1\.cni\.cncf\.io/network-status}' |
    python3 -c 'import json, sys; print(*(" ".join([n["name"], n["interface"], *n.get("ips", [])]) for n in json.load(sys.stdin)), sep="\n")'
}
has_event() {  # has_event POD TEXT
  [[ $(kn get events --field-selector "involvedObject.name=$1" -o 'jsonpath={range .items[*]}{.reason} {.message}{end}') == *"$2"* ]]
}
