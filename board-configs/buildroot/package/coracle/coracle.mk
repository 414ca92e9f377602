################################################################################
#
# coracle
#
################################################################################
# SPDX-License-Identifier: GPL-2.0-or-later

# The sources are those that this file lies in.
CORACLE_SITE = $(abspath $(BR2_EXTERNAL_CORACLE_PATH)/../..)
CORACLE_SITE_METHOD = local
CORACLE_OVERRIDE_SRCDIR_RSYNC_EXCLUSIONS = --exclude=/build
CORACLE_LICENSE = GPL-2.0-or-later
CORACLE_LICENSE_FILES = LICENSE
CORACLE_SUPPORTS_IN_SOURCE_BUILD = NO
CORACLE_DEPENDENCIES = \
	host-pkgconf cjson libmnl libnftnl libuv libyaml mbedtls nghttp2 sqlite zlib zstd
CORACLE_CONF_OPTS = -DCORACLE_TESTS=OFF -DCORACLE_WERROR=OFF

CORACLE_KERNEL_OPTIONS = \
	$(shell sed -n 's/=y$$//p' $(CORACLE_SITE)/board-configs/kernel/coracle.cfg)

define CORACLE_LINUX_CONFIG_FIXUPS
	$(foreach option,$(CORACLE_KERNEL_OPTIONS),\
		$(call KCONFIG_ENABLE_OPT,$(option))$(sep))
endef

define CORACLE_PERMISSIONS
	/var/lib/coracle d 0700 0 0 - - - - -
endef

$(eval $(cmake-package))
