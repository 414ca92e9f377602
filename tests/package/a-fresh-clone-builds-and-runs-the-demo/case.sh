# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# slow
# Only committed files take part: the checkout is hidden. CLONE_AT=PATH mounts the clone there, which lets the compiler cache
# reuse what was built at that path.
temporary=$(mktemp -d)
trap 'rm -rf "$temporary"' EXIT
clone=$temporary/coracle
git clone -q "file://$TOP" "$clone"
cp "$KUBECTL" "$temporary/kubectl"
KUBECTL=$temporary/kubectl
cd / || exit
mount -t tmpfs tmpfs "$TOP"
if [ -n "${CLONE_AT:-}" ]; then
  mount --bind "$clone" "$CLONE_AT"
  clone=$CLONE_AT
fi
make -C "$clone" coracle  # outside the network namespace: it may install packages

run_and_stop() {
  export CORACLE_CGROUP_PARENT=$CGROUP_PARENT CORACLE_NODE_IP=172.30.0.1
  mount -t tmpfs tmpfs /run
  run_demo make -C "$1" run
  make -C "$1" stop
  assert_nothing_runs
}
in_own_network run_and_stop "$clone"
changes=$(git -C "$clone" status --porcelain)
[ -z "$changes" ] || fail "the build changed the clone: $changes"
