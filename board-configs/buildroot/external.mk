# SPDX-License-Identifier: GPL-2.0-or-later
include $(sort $(wildcard $(BR2_EXTERNAL_CORACLE_PATH)/package/*/*.mk))

# The version of the update bundle.
EXTRA_ENV += CORACLE_VERSION=$(CORACLE_VERSION)

# mbedTLS then uses the Armv8 instructions for SHA-256 if the processor has them, as it does by default for AES.
# Its pragma must add them to the features of -mcpu, or gcc cannot inline the functions of _FORTIFY_SOURCE.
ifeq ($(BR2_PACKAGE_CORACLE)$(BR2_aarch64),yy)
define CORACLE_MBEDTLS_ENABLE_ARMV8_SHA256
	$(SED) 's://\(.define MBEDTLS_SHA256_USE_ARMV8_A_CRYPTO_IF_PRESENT\):\1:' $(@D)/include/mbedtls/mbedtls_config.h
	$(SED) 's/"arch=armv8-a+crypto"/"+crypto"/' $(@D)/library/sha256.c
endef
MBEDTLS_PRE_CONFIGURE_HOOKS += CORACLE_MBEDTLS_ENABLE_ARMV8_SHA256
endif
