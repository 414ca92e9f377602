# SPDX-License-Identifier: GPL-2.0-or-later
SUMMARY = "Kubernetes for devices where Kubernetes does not fit"
LICENSE = "GPL-2.0-or-later"
LIC_FILES_CHKSUM = "file://LICENSE;md5=b234ee4d69f5fce4486a80fdaf4a4263"

DEPENDS = "libmnl libnftnl libuv libyaml mbedtls nghttp2 sqlite3 zlib zstd"
RDEPENDS:${PN} = "ca-certificates crun tzdata"
RDEPENDS:${PN} += "${@'' if d.getVar('VIRTUAL-RUNTIME_init_manager') == 'systemd' else 'cgroup2-mount'}"
# For kernels that do not take coracle.cfg. A module that is built in, or absent, is no error.
RRECOMMENDS:${PN} = " \
    kernel-module-af-packet kernel-module-bridge kernel-module-ipv6 kernel-module-nf-conntrack \
    kernel-module-nf-conntrack-netlink kernel-module-nf-nat kernel-module-nf-tables kernel-module-nft-chain-nat \
    kernel-module-nft-ct kernel-module-nft-fib-ipv4 kernel-module-nft-fib-ipv6 kernel-module-nft-masq kernel-module-nft-nat \
    kernel-module-nft-numgen kernel-module-nft-reject kernel-module-nft-reject-ipv4 kernel-module-nft-reject-ipv6 \
    kernel-module-wireguard \
    kernel-module-overlay kernel-module-tun kernel-module-veth kernel-module-vxlan \
"

PACKAGECONFIG ??= "${@'replication' if d.getVar('CORACLE_REPLICATION') == '1' else ''} \
    ${@'cni' if d.getVar('CORACLE_CNI') == '1' else ''}"
PACKAGECONFIG[cni] = ",,,cni,kernel-module-8021q kernel-module-ipvlan kernel-module-macvlan"
PACKAGECONFIG[replication] = ",,,drbd-utils e2fsprogs-mke2fs,kernel-module-drbd kernel-module-hmac kernel-module-loop"

require coracle-source.inc

inherit cmake pkgconfig systemd update-rc.d features_check

# Without this feature crun is built without libseccomp.
REQUIRED_DISTRO_FEATURES = "seccomp"
# Without this one the kernel does not get its options.
REQUIRED_DISTRO_FEATURES += "${@'' if d.getVar('CORACLE_ENABLED') == '1' else 'coracle'}"

# coracle-shim has no C library, and makes system calls only on x86-64, AArch64 and ARMv7 or later.
COMPATIBLE_HOST = "(x86_64|aarch64|arm)-.*-linux(-musl|-gnueabi|-musleabi)?$"
COMPATIBLE_HOST:armv4 = "null"
COMPATIBLE_HOST:armv5 = "null"
COMPATIBLE_HOST:armv6 = "null"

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
FILES:${PN} += "${nonarch_libdir}/systemd ${nonarch_libdir}/NetworkManager"
