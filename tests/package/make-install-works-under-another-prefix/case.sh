# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# -o: the build is finished, and other tests are using it.
staged() { make -s -C "$TOP" -o product BUILD="$BUILD_DIR" DESTDIR="$WORK/media/with space" "$@"; }
stage="$WORK/media/with space"

refuses "invalid PREFIX" staged install PREFIX=relative
refuses "invalid PREFIX" staged install PREFIX='/opt/a b'
[ ! -e "$stage" ] || fail "a refused installation wrote files"

staged install
contains "the unit" "$(cat "$stage/usr/local/lib/systemd/system/coracle.service")" "ExecStart=/usr/local/bin/coracle "
contains "the man page" "$(cat "$stage/usr/local/share/man/man1/coracle.1")" ".SH NAME"
assert_no_build_path "$BUILD_DIR" "$stage"/usr/local/bin/*
echo "max-pods: 20" > "$stage/etc/coracle/config.yaml"
staged uninstall
equal "files after make uninstall" "$(cd "$stage" && find . -type f | sort | xargs)" "./etc/coracle/config.yaml ./etc/default/coracle"

staged install PREFIX=/opt/x/
equal "the edited configuration" "$(cat "$stage/etc/coracle/config.yaml")" "max-pods: 20"

run_from_prefix() {  # /opt/x/bin is not in PATH
  enter_temporary_root
  cp -r "/media/with space"/{etc,opt} /
  configure_node
  start_service /opt/x/lib/systemd/system/coracle.service
  run_demo /opt/x/share/coracle/demo.sh
  equal "the shim's program" "$(readlink "/proc/$(pgrep -o -x coracle-shim)/exe")" /opt/x/bin/coracle-shim
  /opt/x/bin/coracle stop --cgroup-parent "$CGROUP_PARENT"
  assert_nothing_runs
}
in_own_network run_from_prefix
