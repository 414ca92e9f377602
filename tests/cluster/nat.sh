# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by cases with agents behind NAT. A site is a masquerading router on the switch and one host behind it, and all
# sites use the same private address. Nothing can connect into a site.

PRIVATE_ADDRESS=$(either 192.168.1.10 fd68::10) PRIVATE_ROUTER=$(either 192.168.1.1 fd68::1)

enable_forwarding() { host "$1" sh -c "echo 1 > /proc/sys/net/$(either ipv4 ipv6)/conf/all/forwarding"; }

make_site() {  # make_site ROUTER HOST: both have just booted. With NAT=persistent it keeps source ports.
  ip link set "p$2" netns "$(cat "$WORK/h$1/init")"
  add_address "$1" "$PRIVATE_ROUTER" "p$2"
  host "$1" ip link set "p$2" up
  enable_forwarding "$1"
  # Like most routers, it does not pick up a connection whose beginning it has not seen.
  host "$1" nft -f - << RULES
table $(either ip ip6) site {
  chain out {
    type nat hook postrouting priority srcnat;
    oifname eth0 masquerade ${NAT:-fully-random}
  }
  chain through {
    type filter hook forward priority filter;
    ct state invalid drop
    iifname eth0 ct state new drop
    ct state new tcp flags & syn == 0 drop
  }
  chain in {
    type filter hook input priority filter;
    iifname eth0 meta l4proto != ipv6-icmp drop
  }
}
RULES
  host "$2" ip addr flush dev eth0 scope global
  add_address "$2" "$PRIVATE_ADDRESS"
  host "$2" ip route add default via "$PRIVATE_ROUTER"
  host "$2" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$2/data" --run-dir /run/coracle > /dev/null
}

# The kernel drops the mappings of an interface that goes down.
forget_mappings() { host "$1" sh -ec 'ip link set eth0 down; ip link set eth0 up'; }  # forget_mappings ROUTER

# web_pod HOST: the Pod on-hHOST, which serves its name on port 8080 and echoes its input to its log
web_pod() {
  ks "${SERVERS%% *}" -n "$NS" apply -f - > /dev/null << END
apiVersion: v1
kind: Pod
metadata: {name: on-h$1, labels: {host: h$1}}
spec:
  nodeName: h$1
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    image: coracle.local/demo:1
    stdin: true
    ports: [{containerPort: 8080}]
    command: [sh, -c, 'echo h$1 | tee /www/index.html; httpd -p 8080 -h /www; while read line; do echo got \$line; done']
END
}
pod_is_ready() { ks "${SERVERS%% *}" -n "$NS" get pod "on-h$1" --no-headers | grep '1/1 *Running'; }
# via SERVER ...: kubectl without the request timeout of ks, which would end streams
via() { local n=$1; shift; timeout 120 "$KUBECTL" --server "https://$(url_host "$n"):6443" -n "$NS" "$@"; }
# The server that an agent is connected to.
server_of() {
  local n connections
  connections=$(host "$1" ss -Htn state established 'dport = 6443')
  for n in $SERVERS; do [[ $connections != *"$(url_host "$n"):6443"* ]] || { echo "$n"; return; }; done
  return 1
}
uplink_bytes() { local f; read -ra f <<< "$(host "$1" grep eth0: /proc/net/dev)"; echo $((f[1] + f[9])); }
milliseconds() { echo $(($(date +%s%N) / 1000000)); }
