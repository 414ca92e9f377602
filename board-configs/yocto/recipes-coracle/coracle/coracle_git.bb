# SPDX-License-Identifier: GPL-2.0-or-later
SUMMARY = "Kubernetes for devices where Kubernetes does not fit"
LICENSE = "GPL-2.0-or-later"
LIC_FILES_CHKSUM = "file://LICENSE;md5=b234ee4d69f5fce4486a80fdaf4a4263"

DEPENDS = "libmnl libnftnl libuv libyaml mbedtls nghttp2 sqlite3 zlib zstd"
RDEPENDS:${PN} = "ca-certificates crun tzdata"
RDEPENDS:${PN} += "${@'' if d.getVar('VIRTUAL-RUNTIME_init_manager') == 'systemd' else 'cgroup2-mount'}"

inherit cmake pkgconfig systemd update-rc.d externalsrc features_check

# Without this feature crun is built without libseccomp.
REQUIRED_DISTRO_FEATURES = "seccomp"

# coracle-shim has no C library, and makes system calls only on x86-64, AArch64 and ARMv7 or later.
COMPATIBLE_HOST = "(x86_64|aarch64|arm)-.*-linux(-musl|-gnueabi|-musleabi)?$"
COMPATIBLE_HOST:armv4 = "null"
COMPATIBLE_HOST:armv5 = "null"
COMPATIBLE_HOST:armv6 = "null"

# The sources are those that this layer lies in.
EXTERNALSRC = "${@os.path.abspath(os.path.join(os.path.dirname(d.getVar('FILE')), '../../../..'))}"
EXTERNALSRC_SYMLINKS = ""
EXTRA_OECMAKE = "-DCORACLE_TESTS=OFF -DCORACLE_WERROR=OFF"

SYSTEMD_SERVICE:${PN} = "coracle.service"
INITSCRIPT_NAME = "coracle"
# Pods stop while the network is still up.
INITSCRIPT_PARAMS = "defaults 60 10"

do_install:append() {
    mv ${D}${sysconfdir}/init.d/S60coracle ${D}${sysconfdir}/init.d/coracle
    # The mount point of the data partition, for a read-only root file system.
    install -d -m 0700 ${D}${localstatedir}/lib/coracle
}

CONFFILES:${PN} = "${sysconfdir}/coracle/config.yaml"
FILES:${PN} += "${nonarch_libdir}/systemd"
