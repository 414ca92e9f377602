# SPDX-License-Identifier: GPL-2.0-or-later
SUMMARY = "Kubernetes for devices where Kubernetes does not fit"
LICENSE = "GPL-2.0-or-later"
LIC_FILES_CHKSUM = "file://LICENSE;md5=b234ee4d69f5fce4486a80fdaf4a4263"

DEPENDS = "cjson libmnl libnftnl libuv libyaml mbedtls nghttp2 sqlite3 zlib zstd"
RDEPENDS:${PN} = "ca-certificates crun ${@bb.utils.contains('DISTRO_FEATURES', 'systemd', '', 'cgroup-lite', d)}"

inherit cmake pkgconfig systemd update-rc.d externalsrc

# The sources are those that this layer lies in.
EXTERNALSRC = "${@os.path.abspath(os.path.join(os.path.dirname(d.getVar('FILE')), '../../../..'))}"
EXTRA_OECMAKE = "-DCORACLE_TESTS=OFF -DCORACLE_WERROR=OFF -DCORACLE_VERSION=${PV}"

SYSTEMD_SERVICE:${PN} = "coracle.service"
INITSCRIPT_NAME = "coracle"
INITSCRIPT_PARAMS = "defaults 60"

do_install:append() {
    mv ${D}${sysconfdir}/init.d/S60coracle ${D}${sysconfdir}/init.d/coracle
}

CONFFILES:${PN} = "${sysconfdir}/coracle/config.yaml"
FILES:${PN} += "${nonarch_libdir}/systemd"
