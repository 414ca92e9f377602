# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by run.sh: the devices that the manual speaks of. gwN is test host N at 192.0.2.N, and the laptop is host 9.
# Each gwN has private copies of /etc, /usr and /var/lib, so the pages' commands can use the default paths.

prepare_devices() {
  make_switch
  ip addr add 192.0.2.254/24 dev br0
  "$TOP/tools/demo_image.sh" "$WORK/busybox.tar" busybox:1.36
  mkdir "$WORK/bin"
  ln -s "$(command -v "$KUBECTL")" "$WORK/bin/kubectl"
  ln -s "$TOP/tests/docs/enter_device.sh" "$WORK/bin/ssh"
  printf '#!/bin/bash\nexec %q --assume-old=coracle BUILD=%q "$@"\n' "$(command -v make)" "$(realpath --relative-to="$TOP" "$BUILD_DIR")" \
    > "$WORK/bin/make"
  chmod +x "$WORK/bin/make"
  PATH=$WORK/bin:/usr/local/bin:$PATH
  unset KUBECONFIG MAKEFLAGS PREFIX DESTDIR http_proxy https_proxy HTTP_PROXY HTTPS_PROXY
}

# power_on N...: new devices without Coracle, for the rest of the case
power_on() {
  local n name
  OWN="${OWN:-} $*"
  trap 'drop_own_hosts $?' EXIT
  for n in "$@"; do
    name=gw$n
    [ "$n" != 9 ] || name=laptop
    rm -rf "$WORK/h$n"
    mkdir -p "$WORK/h$n"/{home,demo,data/import} "$TOP/build/run"
    echo "192.0.2.$n" > "$WORK/h$n/address"
    ln "$WORK/busybox.tar" "$WORK/h$n/data/import/"
    boot "$n"
    host "$n" bash -es "$name" "$WORK/h$n" << 'END'
hostname "$1"
cd "$TOP"
for folder in /etc /usr /var/lib; do
  mkdir -p "/run/overlay$folder"/{upper,work}
  mount -t overlay overlay -o "lowerdir=$folder,upperdir=/run/overlay$folder/upper,workdir=/run/overlay$folder/work" "$folder"
done
mount --no-canonicalize --rbind . "$TOP"  # The checkout may be below one of those folders.
rm -rf /etc/coracle /etc/default/coracle /usr/bin/coracle{,-shim} /usr/local/bin/coracle{,-shim}
mkdir -p /var/lib/coracle
mount --bind "$2/data" /var/lib/coracle
mount --bind "$2/demo" "$TOP/build/run"
END
  done
}

install_on() {  # install_on N...
  local n
  for n in "$@"; do START_IN=$TOP ssh "gw$n" make install > /dev/null; done
}

# One device with a running server, as at the end of docs/getting-started.md.
start_one_node() {
  power_on 1
  install_on 1
  start_server_on_gw1
}

start_server_on_gw1() {
  ssh gw1 coracle server < /dev/null >> "$WORK/h1/log" 2>&1 &
  export KUBECONFIG=/var/lib/coracle/admin.kubeconfig
  eventually 20 ssh gw1 kubectl wait --for=condition=Ready node/gw1
}

load_program() {  # load_program PROGRAM IMAGE: gives gw1 an image of that name, made of this machine's program
  IMAGE_PROGRAM=$(command -v "$1") "$TOP/tools/demo_image.sh" "$WORK/$1.tar" "$2"
  host 1 coracle image load "$WORK/$1.tar"
  rm "$WORK/$1.tar"
}

run_page() { "$TOP/tests/docs/commands.py" "$@"; }
