# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced after tests/cluster/hosts.sh: a containerd for one test host, with the images of containerd.sh.

start_containerd_on() {  # start_containerd_on N: at its first boot, or again after a crash
  cp -n "$WORK/demo.tar" "$WORK/h$1"
  # shellcheck disable=SC2016
  host "$1" env WORK="$WORK/h$1" PATH="$TOP/build/image-tools/bin:$PATH" bash -ec '
    . "$TOP/tests/kubectl/lib.sh"
    . "$TOP/tests/cri/containerd.sh"
    configure_containerd
    start_containerd
    import_test_images' >> "$WORK/h$1/containerd.log"
}
