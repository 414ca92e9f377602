# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced before every case, after tests/kubectl/lib.sh. $PACKAGE is the .deb of $BUILD_DIR, and $WORK is the case's own folder.
mount --make-rprivate /
mount -t tmpfs tmpfs /var/log
mkdir -p "$WORK"
exec 7> "$WORK/failed-substitutions"  # by descriptor, since the temporary root hides the path
watch_substitutions /dev/fd/7
unset MAKEFLAGS MAKELEVEL KUBECONFIG PREFIX DESTDIR CROSS
KUBECTL=$(readlink -f "$("$TOP/tools/kubectl.sh" | tail -n 1)")

set_up_network() {
  hostname coracle-test
  ip link set lo up
  ip link add name lan0 type bridge
  ip addr add 172.30.0.1/24 dev lan0
  ip link set lan0 up
}

# in_own_network FUNCTION [ARGUMENT...]: runs it in a new network namespace, which has no route to the outside.
in_own_network() {
  # shellcheck disable=SC2046  # one word for each function
  export -f $(compgen -A function)
  export KUBECTL
  substitutions_succeeded "before $1"
  # shellcheck disable=SC2016  # the inner shell expands its arguments
  unshare -n bash -euo pipefail -c 'watch_substitutions /dev/fd/7; set_up_network; "$@"; substitutions_succeeded "$1"' bash "$@"
}

# Makes an overlay of this machine's root file system the root. Changes go to a tmpfs that ends with the mount namespace. The
# checkout is an empty folder there; the files that the case put into $WORK/media are in /media.
enter_temporary_root() {
  local root=$WORK/overlay/root
  mkdir -p "$WORK"/{overlay,media,data}
  cp "$TOP/tests/package/systemctl.sh" "$WORK/media"
  mount -t tmpfs tmpfs "$WORK/overlay"
  mkdir "$WORK"/overlay/{root,upper,work}
  mount -t overlay overlay -o "lowerdir=/,upperdir=$WORK/overlay/upper,workdir=$WORK/overlay/work" "$root"
  for folder in dev proc sys; do mount --rbind "/$folder" "$root/$folder"; done
  for folder in /run /tmp "$TOP"; do mkdir -p "$root$folder" && mount -t tmpfs tmpfs "$root$folder"; done
  mkdir -p "$root"/{media,var/lib/coracle,run/systemd/system,run/old}
  mount --bind "$WORK/media" "$root/media"
  mount --bind "$WORK/data" "$root/var/lib/coracle"  # the data directory must not be on overlayfs
  rm -f "$root/usr/local/bin/kubectl"
  touch "$root/usr/local/bin/kubectl"
  mount --bind -o ro "$KUBECTL" "$root/usr/local/bin/kubectl"
  cd "$root" || exit
  pivot_root . run/old
  umount -l /run/old
  cd / || exit
  [ ! -e "$TOP/Makefile" ] || fail "the checkout is still visible"

  export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root TMPDIR=/tmp KUBECTL=kubectl
  export KUBECONFIG=/var/lib/coracle/admin.kubeconfig
  # From here on the root is that of a device: systemd (a stand-in) runs, nothing forbids services, and Coracle is not installed.
  install -m 755 /media/systemctl.sh /usr/bin/systemctl
  rm -rf /usr/sbin/policy-rc.d /etc/dpkg/dpkg.cfg.d/* /etc/coracle /etc/default/coracle /usr/local/bin/coracle{,-shim}
  if dpkg-query -W coracle > /dev/null 2>&1; then rm -f /var/lib/dpkg/info/coracle.p* && dpkg --no-triggers --purge coracle; fi
}

# Control groups are shared with the whole machine, and there is no default route to take the node's address from.
configure_node() {
  echo "node-ip: 172.30.0.1" >> /etc/coracle/config.yaml
  echo "CORACLE_CGROUP_PARENT=$CGROUP_PARENT" >> /etc/default/coracle
}

start_service() {
  systemctl start "$1"
  eventually 30 kubectl get --raw /readyz
}

# run_demo COMMAND...
run_demo() {
  local output
  output=$("$@" 2>&1) || fail "$*: $output"
  contains "the demo" "$output" "says: Hello from Coracle."
}

container_pids() { pgrep -x httpd | xargs; }

assert_nothing_runs() {
  local links tables
  eventually 5 bash -c '! pgrep --runstates D,R,S "^(coracle|httpd)"'
  links=$(ip -o link) tables=$(nft list tables)
  lacks "network links" "$links" coracle
  lacks "nftables" "$tables" coracle
}

# assert_no_build_path BUILD FILE...: no byte of the files, debug sections included, names the source or build directory.
assert_no_build_path() {
  local paths found
  paths=$(sed -n 's/^\(CMAKE_HOME_DIRECTORY\|CMAKE_CACHEFILE_DIR\):INTERNAL=//p' "$1/CMakeCache.txt")
  [ -n "$paths" ] || fail "$1/CMakeCache.txt names no directory"
  found=$(strings -a "${@:2}" | awk -v list="$paths" 'BEGIN { split(list, path, "\n") }
    { for (i in path) if ($0 == path[i] || match($0, "(^|[^A-Za-z0-9_.])" path[i] "/")) print }')
  [ -z "$found" ] || fail "build paths in ${*:2}: $(head -n 5 <<< "$found")"
}
