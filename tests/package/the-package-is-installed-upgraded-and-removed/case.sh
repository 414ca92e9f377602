# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: deb-systemd-invoke
mkdir "$WORK/media"
cp "$PACKAGE" "$WORK/media/old.deb"
dpkg-deb -R "$PACKAGE" "$WORK/new"
sed -i 's/^Version: .*/&+1/' "$WORK/new/DEBIAN/control"
dpkg-deb -Znone --build "$WORK/new" "$WORK/media/new.deb"

daemon_pid() { cat /run/coracle/coracle.pid; }
assert_absent() { for path in "$@"; do if [ -e "$path" ] || [ -L "$path" ]; then fail "$path exists"; fi; done; }

install_and_run_the_demo() {
  contains "dpkg" "$(dpkg --no-triggers -i /media/old.deb)" "systemctl enable --now coracle"
  equal "calls of systemctl" "$(cat /run/systemctl.log)" "--system daemon-reload"
  assert_absent "$enabled"
  dpkg --no-triggers -i /media/old.deb
  [ ! -e /run/service.pid ] || fail "an upgrade started a daemon that was not running"
  if command -v systemd-analyze > /dev/null; then
    findings=$(systemd-analyze verify --man=no /usr/lib/systemd/system/coracle.service 2>&1)
    lacks "systemd-analyze" "$findings" coracle
  fi

  configure_node
  mkdir -p "${enabled%/*}" && ln -s /usr/lib/systemd/system/coracle.service "$enabled"
  start_service coracle
  run_demo /usr/share/coracle/demo.sh
}

upgrade() {
  local daemon containers
  daemon=$(daemon_pid) containers=$(container_pids)
  equal "containers" "$(wc -w <<< "$containers")" 2
  dpkg --no-triggers -i /media/new.deb
  eventually 30 kubectl get --raw /readyz
  [ "$(daemon_pid)" != "$daemon" ] || fail "the upgrade did not restart the daemon"
  equal "the daemon's program" "$(readlink "/proc/$(daemon_pid)/exe")" /usr/bin/coracle
  eventually_equal 15 "Hello from Coracle." kubectl exec deployment/demo -- cat /www/index.html
  equal "containers after the upgrade" "$(container_pids)" "$containers"
  contains "the edited configuration" "$(cat /etc/coracle/config.yaml)" "node-ip: 172.30.0.1"
}

remove_and_install_again() {
  local uid
  uid=$(kubectl get deployment demo -o 'jsonpath={.metadata.uid}')
  dpkg --no-triggers --remove coracle
  assert_nothing_runs
  assert_absent /usr/bin/coracle /sys/fs/cgroup/{,memory/}"$CGROUP_PARENT"
  dpkg --no-triggers -i /media/new.deb
  start_service coracle
  equal "the Deployment after removal" "$(kubectl get deployment demo -o 'jsonpath={.metadata.uid}')" "${uid:?}"
}

purge() {
  contains "dpkg" "$(dpkg --no-triggers --purge coracle)" "/var/lib/coracle was not removed"
  assert_nothing_runs
  assert_absent /etc/coracle /etc/default/coracle "$enabled"
  [ -s "$KUBECONFIG" ] || fail "the purge deleted data"
}

life_cycle() {
  enabled=/etc/systemd/system/multi-user.target.wants/coracle.service
  enter_temporary_root
  install_and_run_the_demo
  upgrade
  remove_and_install_again
  purge
}
in_own_network life_cycle
