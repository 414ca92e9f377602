# SPDX-License-Identifier: GPL-2.0-or-later
SUMMARY = "Mounts the cgroup v2 hierarchy on systems without systemd"
DESCRIPTION = "cgroup-lite mounts cgroup v1, whose memory controller is off by default since Linux 6.11."
LICENSE = "GPL-2.0-or-later"
LIC_FILES_CHKSUM = "file://${COMMON_LICENSE_DIR}/GPL-2.0-or-later;md5=fed54355545ffd980b814dab4a3b312c"

FILESEXTRAPATHS:prepend := "${THISDIR}/../../../common:"
SRC_URI = "file://cgroup2-mount"
# Scarthgap has no UNPACKDIR.
S = "${@d.getVar('UNPACKDIR') or d.getVar('WORKDIR')}"

inherit allarch update-rc.d

INITSCRIPT_NAME = "cgroup2-mount"
INITSCRIPT_PARAMS = "start 30 2 3 4 5 ."

do_install() {
    install -D -m 0755 ${S}/cgroup2-mount ${D}${sysconfdir}/init.d/cgroup2-mount
}
