# SPDX-License-Identifier: GPL-2.0-or-later
# Scarthgap's recipe requires systemd, which crun needs only for a cgroup manager that Coracle does not use.
REQUIRED_DISTRO_FEATURES:remove = "systemd"
DEPENDS:remove = "${@bb.utils.contains('DISTRO_FEATURES', 'systemd', '', 'systemd', d)}"
EXTRA_OECONF:append = "${@bb.utils.contains('DISTRO_FEATURES', 'systemd', '', ' --disable-systemd', d)}"

# crun's repository has the finished manual page. Generating it again would need a Go toolchain.
DEPENDS:remove = "go-md2man-native"
