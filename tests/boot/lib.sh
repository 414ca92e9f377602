# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by run.sh. Device N of a case is the directory device-N, with the address 172.30.0.1N and the name `node_name N`.
BOARD_TOOL=$TOP/tools/boot/board.py
PATIENCE=900  # seconds, for anything that an emulated board does on a busy machine

run_builder() { "$TOP/tools/boot/build.sh" "$BUILD_DIR" "$1"; }  # run_builder BOARD
build_image() { PARTS=ready OUTPUT=$PWD/${2:-$1} run_builder "$1"; }  # build_image BOARD [DIRECTORY]

mac_of() { echo "52:54:00:00:00:0$1"; }
address_of() { echo "172.30.0.1$1"; }
node_name() { echo "coracle-52540000000$1"; }

start_dhcp_server() {
  local n
  printf '%s\n' 'interface lan0' 'start 172.30.0.100' 'end 172.30.0.109' 'max_leases 10' 'option subnet 255.255.255.0' \
    'option router 172.30.0.1' 'lease_file /run/leases' 'pidfile /run/udhcpd.pid' > /run/udhcpd.conf
  for n in 1 2 3; do
    echo "static_lease $(mac_of $n) $(address_of $n)" >> /run/udhcpd.conf
    ip tuntap add "tap$n" mode tap
    ip link set "tap$n" up master lan0
  done
  ip link set lan0 address 52:54:00:00:01:00  # or it would follow its ports
  touch /run/leases
  busybox udhcpd /run/udhcpd.conf
}

board() { "$BOARD_TOOL" "$1" "device-$2" "${@:3}"; }  # board COMMAND N ARGUMENT...
on() { board run "$@"; }                              # on N SCRIPT
# power_on N OPTION...
power_on() { board on "$1" --tap "tap$1" --mac "$(mac_of "$1")" --memory "${MEMORY:-128}" --clock 1970-01-01T00:00:10 "${@:2}"; }

wait_until_healthy() {  # wait_until_healthy N
  on "$1" "until [ -e /run/services-started ]; do sleep 1; done; coracle health --wait --timeout ${PATIENCE}s"
}

use_server() {  # use_server N: kubectl talks to it from now on
  on "$1" 'cat /var/lib/coracle/admin.kubeconfig' > "$KUBECONFIG"
  k config set-cluster coracle --server "https://$(address_of "$1"):6443" > /dev/null
}

# Like `eventually`, but it leaves an emulator time to work between two tries.
await() {  # await COMMAND...
  local until=$((SECONDS + PATIENCE))
  until "$@" > /dev/null 2>&1; do
    [ $SECONDS -lt $until ] || fail "did not come true: $*"
    sleep 3
  done
}
prints() { [ "$("${@:2}" || echo failed)" = "$1" ]; }  # prints TEXT COMMAND...

data_partition() {  # data_partition N: the last one on the disk, as e2fsprogs name it
  echo "device-$1/disk.img?offset=$((512 * $(sfdisk --dump "device-$1/disk.img" | sed -n 's/.*start= *\([0-9]*\),.*/\1/p' | sort -n | tail -n 1)))"
}

put_boot_file() { mcopy -o -i "$(board boot-partition "$1")" - "::$2"; }  # put_boot_file N NAME: from standard input
started_slots() { tr -d '\r' < device-1/console.log | sed -n 's/^Starting slot //p' | xargs; }

deploy_demo() {
  k apply -f "$TOP/tools/demo.yaml"
  k wait --for=jsonpath='{.status.readyReplicas}'=2 deployment/demo --timeout=${PATIENCE}s
}
