# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by tests/cluster/run.sh. The manager runs on host 6, in a chroot made of $MANAGERS, with udev and D-Bus. The switch is its
# router and DHCP server. A case sets MANAGER to its command, and RESOLVER to the file in which it lists the name servers.
ROOT=/run/root BEYOND_ROUTER=203.0.113.1
ip addr add $BEYOND_ROUTER/32 dev lo
printf '%s\n' 'interface br0' 'start 172.30.0.6' 'end 172.30.0.6' "lease_file $WORK/leases" "pidfile $WORK/udhcpd.pid" \
  'option subnet 255.255.255.0' 'option router 172.30.0.254' 'option dns 172.30.0.254' > "$WORK/udhcpd.conf"
touch "$WORK/leases"
busybox udhcpd "$WORK/udhcpd.conf" 2> /dev/null

in_root() { host 6 chroot $ROOT "$@"; }
write_file() { host 6 install -D -m 644 /dev/stdin "$ROOT$1"; }
shipped() { cat "$TOP/rootfs-overlay/usr/$1"; }

boot_device() {
  REAP_ORPHANS=1 own_hosts 6
  host 6 bash -es $ROOT << 'END'
umask 022
ip -4 addr flush dev eth0
mkdir /run/{upper,work} "$1"
mount -t overlay overlay -o "lowerdir=$MANAGERS,upperdir=/run/upper,workdir=/run/work" "$1"
cd "$1"
mkdir -p proc sys dev tmp run/{dbus,connman,systemd} var/lib/dhcpcd
ln -sfT /run var/run
mount -t proc proc proc
mount -t sysfs sysfs sys
mount -t tmpfs dev dev
cp -a /dev/{null,zero,random,urandom} dev
cp "$(command -v busybox)" bin
chroot . /bin/busybox --install -s /bin
id=0
for user in root messagebus systemd-network dhcpcd; do
  echo "$user:x:$id:$id::/usr/lib/dhcpcd:/bin/false" >> etc/passwd
  echo "$user:x:$((id++)):" >> etc/group
done
tr -d - < /proc/sys/kernel/random/uuid > etc/machine-id
# udev also receives the events of this machine's disks, so it keeps only the rules for links.
find {,usr/}lib -path '*/udev/rules.d/*' ! -name '*-net-*' ! -name '8?-nm-*' -delete
END
  in_root dbus-daemon --system --fork
  in_root /lib/systemd/systemd-udevd --daemon
  echo add | in_root tee /sys/class/net/{lo,eth0}/uevent  # these links are older than udev
}

reaches() { host "$1" busybox ping -c 1 -W 1 "$2"; }
start_manager() {
  in_root sh -c "echo \$\$ > /run/manager.pid; exec $MANAGER" < /dev/null >> "$WORK/$CASE.manager.log" 2>&1 &
  MANAGER_JOB=$!
  eventually 40 reaches 6 $BEYOND_ROUTER
  eventually 20 name_servers
}
restart_manager() {
  host 6 kill "$(in_root cat /run/manager.pid)"
  wait "$MANAGER_JOB" || true
  start_manager
}
name_servers() { in_root grep -E '^(nameserver |DNS=).' "$RESOLVER"; }
uplink() { host 6 ip -4 route show default; name_servers; }

run_pod() {
  kn run "$1" --image coracle.local/demo:1 --overrides '{"spec": {"nodeName": "h6"}}' -- sleep 3600
  kn wait --for=condition=Ready "pod/$1" --timeout=120s
}

# The Node in another subnet makes the agent create its tunnel.
start_node() {
  UPLINK=$(uplink)
  k delete pods --all-namespaces --field-selector spec.nodeName=h6 --force
  k delete node h6 remote --ignore-not-found
  echo '{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "remote"},
    "status": {"addresses": [{"type": "InternalIP", "address": "'$BEYOND_ROUTER'"}]}}' | k create -f -
  host 6 ip -o monitor link > "$WORK/h6/link-events" &
  host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data"
  start_agent 6 --join "$(address 1)" --token "$(new_token agent)"
  eventually_equal 30 True node_condition 6 Ready
  eventually 20 host 6 ip link show vx.coracle0
  run_pod first
}

# check_network SECONDS [REASON]: the time is what the manager would need to give up DHCP on a Pod's link.
check_network() {
  local pod
  sleep "$1"
  kill -0 "$MANAGER_JOB"
  eventually_equal 20 "$UPLINK" uplink
  for pod in $(kn get pods -o 'jsonpath={.items[*].metadata.name}'); do
    eventually 20 reaches 1 "$(kn get pod "$pod" -o 'jsonpath={.status.podIP}')"
    eventually 20 kn exec "$pod" -- busybox ping -c 1 -W 1 $BEYOND_ROUTER
    equal "restarts of $pod" "$(kn get pod "$pod" -o 'jsonpath={.status.containerStatuses[0].restartCount}')" 0
  done
  equal "links that left the bridge" "$(sed -n '/^Deleted.*master coracle0/p' "$WORK/h6/link-events")" ""
  eventually_equal 30 "${2:-}" node_condition 6 NetworkDegraded reason
}
