################################################################################
#
# coracle
#
################################################################################

# SPDX-License-Identifier: GPL-2.0-or-later

# The sources are those that this file lies in.
CORACLE_SITE = $(abspath $(BR2_EXTERNAL_CORACLE_PATH)/../..)
CORACLE_SITE_METHOD = local
CORACLE_VERSION = $(shell sed -n 's/^project.coracle VERSION \([0-9.]*\).*/\1/p' $(CORACLE_SITE)/CMakeLists.txt)
# Anything else in the checkout, such as build, may be large and may hold keys.
CORACLE_TOP_LEVEL = \
	.git-archive-commit CMakeLists.txt LICENSE Makefile README.md board-configs docs port rootfs-overlay src tests tools
CORACLE_OVERRIDE_SRCDIR_RSYNC_EXCLUSIONS = $(addprefix --include=/,$(CORACLE_TOP_LEVEL)) --exclude='/*'
CORACLE_LICENSE = GPL-2.0-or-later
CORACLE_LICENSE_FILES = LICENSE
CORACLE_CPE_ID_VALID = YES
CORACLE_SUPPORTS_IN_SOURCE_BUILD = NO
CORACLE_DEPENDENCIES = \
	host-pkgconf libmnl libnftnl libuv libyaml mbedtls nghttp2 sqlite zlib zstd
CORACLE_CONF_OPTS = -DCORACLE_TESTS=OFF -DCORACLE_WERROR=OFF

# The archive of legal-info would ignore the package's exclusions.
coracle-legal-info: private RSYNC_VCS_EXCLUSIONS += $(CORACLE_OVERRIDE_SRCDIR_RSYNC_EXCLUSIONS)

# Buildroot copies the sources without .git. An archive names its commit itself.
ifneq ($(wildcard $(CORACLE_SITE)/.git),)
CORACLE_CONF_OPTS += $(shell TZ=UTC git --git-dir=$(CORACLE_SITE)/.git log -1 \
	--date=format-local:%Y-%m-%dT%H:%M:%SZ --format='-DCORACLE_COMMIT=%H -DCORACLE_COMMIT_DATE=%cd')
endif

# A Python script groups the sources, which halves the time of the build.
ifeq ($(call suitable-host-package,python3,3.9 python3),)
CORACLE_CONF_OPTS += -DCORACLE_UNITY=OFF
endif

# Config.in cannot depend on an option of a package that it selects.
ifeq ($(BR2_PACKAGE_CORACLE)$(BR2_PACKAGE_SQLITE_NO_SYNC)$(BR_BUILDING),yyy)
$(error coracle would lose data at a power cut: disable BR2_PACKAGE_SQLITE_NO_SYNC)
endif

CORACLE_KERNEL_OPTIONS = \
	$(shell sed -n 's/=y$$//p' $(CORACLE_SITE)/board-configs/kernel/coracle.cfg)

ifeq ($(BR2_PACKAGE_CORACLE_REPLICATION),y)
CORACLE_REPLICATION_CFG = $(CORACLE_SITE)/board-configs/kernel/coracle-replication.cfg
CORACLE_KERNEL_OPTIONS += $(shell sed -n 's/=y$$//p' $(CORACLE_REPLICATION_CFG))
CORACLE_KERNEL_MODULES = $(shell sed -n 's/=m$$//p' $(CORACLE_REPLICATION_CFG))
endif

ifeq ($(BR2_PACKAGE_CORACLE_CNI),y)
CORACLE_KERNEL_OPTIONS += \
	$(shell sed -n 's/=y$$//p' $(CORACLE_SITE)/board-configs/kernel/coracle-cni.cfg)
# Buildroot's package may leave these two out.
CNI_PLUGINS_BUILD_TARGETS := \
	$(sort $(CNI_PLUGINS_BUILD_TARGETS) plugins/ipam/host-local plugins/ipam/static)
endif

define CORACLE_LINUX_CONFIG_FIXUPS
	$(foreach option,$(CORACLE_KERNEL_OPTIONS),\
		$(call KCONFIG_ENABLE_OPT,$(option))$(sep))
	$(foreach option,$(CORACLE_KERNEL_MODULES),\
		$(call KCONFIG_SET_OPT,$(option),m)$(sep))
endef

# It runs after the S30 scripts of the cgroupfs packages, and yields to them.
define CORACLE_INSTALL_INIT_SYSV
	$(INSTALL) -D -m 0755 $(@D)/board-configs/common/cgroup2-mount \
		$(TARGET_DIR)/etc/init.d/S31cgroup2-mount
endef

# These network managers have no directory for the settings of other packages.
ifeq ($(BR2_PACKAGE_DHCPCD),y)
define CORACLE_CONFIGURE_DHCPCD
	grep -q '^denyinterfaces coracle0' $(TARGET_DIR)/etc/dhcpcd.conf || \
		$(SED) "1i $$(grep '^denyinterfaces' $(TARGET_DIR)/usr/share/coracle/network/dhcpcd.conf)" \
			$(TARGET_DIR)/etc/dhcpcd.conf
endef
CORACLE_TARGET_FINALIZE_HOOKS += CORACLE_CONFIGURE_DHCPCD
endif

ifeq ($(BR2_PACKAGE_CONNMAN),y)
define CORACLE_CONFIGURE_CONNMAN
	test -e $(TARGET_DIR)/etc/connman/main.conf || \
		$(INSTALL) -D -m 0644 $(TARGET_DIR)/usr/share/coracle/network/connman.conf \
			$(TARGET_DIR)/etc/connman/main.conf
endef
CORACLE_TARGET_FINALIZE_HOOKS += CORACLE_CONFIGURE_CONNMAN
endif

define CORACLE_PERMISSIONS
	/var/lib/coracle d 0700 0 0 - - - - -
	/var/lib/kubelet d 0755 0 0 - - - - -
endef

$(eval $(cmake-package))
