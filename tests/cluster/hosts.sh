# SPDX-License-Identifier: GPL-2.0-or-later
# Sourced by run.sh: test hosts. Host N has its own network, mount, pid and uts namespaces, a data directory of its own
# ($WORK/hN) and the addresses 172.30.0.N and fd30::N on the switch br0, which the outer namespace owns and shares (172.30.0.254, fd30::254).
# Faults of a network are made where they happen: in the host's own packet filter and queue.

# With FAMILY=6 the hosts have no IPv4 address.
either() { if [ "${FAMILY:-4}" = 6 ]; then echo "$2"; else echo "$1"; fi; }  # either IPV4 IPV6
lan_address() { either "172.30.0.$1" "fd30::$1"; }
in_url() { if [[ $1 == *:* ]]; then echo "[$1]"; else echo "$1"; fi; }
address() { cat "$WORK/h$1/address" 2> /dev/null || lan_address "$1"; }
url_host() { in_url "$(address "$1")"; }
add_address() { host "$1" sh -c "ip addr add $2/$(either 24 '64 nodad') dev ${3:-eth0}"; }  # add_address N ADDRESS [LINK]
renumber() {  # renumber N ADDRESS: while it runs, as a new lease would
  host "$1" ip addr del "$(address "$1")/$(either 24 64)" dev eth0
  add_address "$1" "$2"
  echo "$2" > "$WORK/h$1/address"
}

# A bridge without a hardware address of its own borrows its lowest port's. When that host is switched off, the others
# go on sending there what they have to answer.
make_switch() {
  ip link add name br0 address 02:00:00:00:00:fe type bridge
  ip addr add 172.30.0.254/24 dev br0
  ip link set br0 up
  ip addr add fd30::254/64 dev br0 nodad
}

# boot N: power on. The data directory is what it was. Its PID 1 reaps orphans only with REAP_ORPHANS=1. With BOARD=2 it is other hardware.
boot() {
  local n=$1 keeper
  mkdir -p "$WORK/h$n/data"
  unshare -n -m -p -u -f --kill-child --mount-proc env ${REAP_ORPHANS:+--ignore-signal=CHLD} sleep infinity < /dev/null > /dev/null 2>&1 &
  keeper=$!
  disown $keeper
  echo $keeper > "$WORK/h$n/keeper"
  until init=$(cat "/proc/$keeper/task/$keeper/children" 2> /dev/null) && [ -n "$init" ]; do sleep 0.01; done
  init=${init% }
  echo "$init" > "$WORK/h$n/init"
  until [ "$(host "$n" readlink /proc/self/ns/net)" != "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done
  ip link add "p$n" type veth peer name eth0 address "$(printf '02:00:00:00:%02x:%02x' "${BOARD:-1}" "$n")" netns "$init"
  ip link set "p$n" master br0 up
  ip neigh flush to "$(address "$n")" dev br0  # of another device with this address
  host "$n" sh -ec "hostname h$n; mount --make-rprivate /; mount -t tmpfs tmpfs /run; ip link set lo up
    mount -t tmpfs tmpfs /var/log
    $(either "ip addr add $(address "$n")/24 dev eth0" 'cd /proc/sys/net/ipv6/conf/eth0; echo 1 > keep_addr_on_down; echo 0 > accept_dad')
    ip addr add $(either "fd30::$n" "$(address "$n")")/64 dev eth0 nodad; ip link set eth0 up"
}

# crash N: power off, without a word to anybody.
crash() {
  kill -9 "$(cat "$WORK/h$1/init")" 2> /dev/null || true
  # With cgroup v1, a frozen process dies only when it is thawed.
  find "/sys/fs/cgroup/freezer/$CGROUP_PARENT-h$1" -name freezer.state -exec sh -c 'echo THAWED > "$0"' {} ';' 2> /dev/null || true
  # All its processes are dead by then, though some may wait to be reaped.
  for _ in $(seq 1 50); do
    grep -qs '^State:.*[RSD] ' "/proc/$(cat "$WORK/h$1/keeper")/status" || break
    sleep 0.02
  done
  ip link del "p$1" 2> /dev/null || true
}

# own_hosts N...: new hosts for one case alone; they are gone at its end
own_hosts() {
  local n
  OWN=$*
  trap 'drop_own_hosts $?' EXIT
  for n in $OWN; do
    rm -rf "$WORK/h$n"
    boot "$n"
  done
}
drop_own_hosts() {  # drop_own_hosts STATUS
  local n
  for n in $OWN; do
    [ "$1" = 0 ] || { echo "-- h$n"; tail -n 8 "$WORK/h$n/log" 2> /dev/null || true; }
    crash "$n"
  done
}

# host N COMMAND...: runs it there
host() {
  local n=$1; shift
  nsenter -t "$(cat "$WORK/h$n/init")" -n -m -p -u "$@"
}

daemon_pid() { cat "$WORK/h$1/coracle.pid"; }  # as the host counts
anonymous_rss() { host "$1" grep RssAnon "/proc/$(daemon_pid "$1")/status" | awk '{print $2}'; }  # of its daemon, in KiB
daemon_alive() { host "$1" kill -0 "$(daemon_pid "$1")" 2> /dev/null; }
kill_daemon() { host "$1" kill -9 "$(daemon_pid "$1")"; eventually 5 daemon_gone "$1"; }
stop_daemon() { host "$1" kill "$(daemon_pid "$1")"; eventually 10 daemon_gone "$1"; }
daemon_gone() { ! daemon_alive "$1"; }
pause_daemon() { host "$1" kill -STOP "$(daemon_pid "$1")"; }
resume_daemon() {
  host "$1" kill -CONT "$(daemon_pid "$1")"
  pkill -CONT -x nsenter || true  # stops itself with its child, and reaps nothing then
}

filter() {  # filter N INPUT_RULE OUTPUT_RULE
  host "$1" nft -f - << RULES
table inet cut {
  chain i {
    type filter hook input priority -500;
    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept
    $2
  }
  chain o {
    type filter hook output priority -500;
    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept
    $3
  }
}
RULES
}
# cut_off N M...: host N and hosts M no longer hear each other
cut_off() {
  local n=$1 others; shift
  others=$(for m in "$@"; do address "$m"; done | paste -sd,)
  filter "$n" "$(either ip ip6) saddr { $others } drop" "$(either ip ip6) daddr { $others } drop"
}
# deafen N M...: host N no longer hears hosts M, which hear it
deafen() {
  local n=$1 others; shift
  others=$(for m in "$@"; do address "$m"; done | paste -sd,)
  filter "$n" "$(either ip ip6) saddr { $others } drop" ""
}
# lose N PERCENT: of what host N hears from the other hosts
lose() {
  filter "$1" "$(either ip ip6) saddr $(lan_address 1)-$(lan_address 99) numgen random mod 100 < $2 drop" ""
}
# slow N RATE: what host N sends to anybody
slow() { host "$1" tc qdisc replace dev eth0 root tbf rate "$2" burst 16kb latency 400ms; }
mend() {
  host "$1" nft delete table inet cut 2> /dev/null || true
  host "$1" tc qdisc del dev eth0 root 2> /dev/null || true
}
