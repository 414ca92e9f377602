# SPDX-License-Identifier: GPL-2.0-or-later
# Image pulls run on threads, and use TLS 1.3 only with these.
CORACLE_MBEDTLS_OPTIONS = "MBEDTLS_THREADING_C MBEDTLS_THREADING_PTHREAD"
# Both ask the kernel at run time whether the processor has the instructions. That of a Raspberry Pi 4 does not.
CORACLE_MBEDTLS_OPTIONS:append:aarch64 = " MBEDTLS_AESCE_C MBEDTLS_SHA256_USE_ARMV8_A_CRYPTO_IF_PRESENT"

# The options change the size of structs, so they belong in the header that is installed.
do_configure:prepend:class-target() {
    header=${S}/include/mbedtls/mbedtls_config.h
    for option in ${CORACLE_MBEDTLS_OPTIONS}; do
        sed -i "s|^//#define $option\$|#define $option|" $header
        grep -qx "#define $option" $header || bbfatal "$header has no option $option"
    done
}

# The pragma must add to the features of -mcpu, or gcc cannot inline the functions of _FORTIFY_SOURCE.
do_configure:prepend:class-target:aarch64() {
    sed -i 's/"arch=armv8-a+crypto"/"+crypto"/' ${S}/library/sha256.c
}
