# SPDX-License-Identifier: GPL-2.0-or-later
# dhcpcd has no directory for the settings of other packages.
FILESEXTRAPATHS:prepend := "${THISDIR}/../../../../rootfs-overlay/usr/share/coracle:"
SRC_URI += "file://network/dhcpcd.conf"

do_install:append() {
    setting=$(grep '^denyinterfaces' ${@d.getVar('UNPACKDIR') or d.getVar('WORKDIR')}/network/dhcpcd.conf)
    sed -i "1i $setting" ${D}${sysconfdir}/dhcpcd.conf
}
