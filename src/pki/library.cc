// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/library.h"

#include <mutex>

#include "base/bytes.h"
#include "pki/mbedtls.h"

namespace coracle::pki {
namespace {

#if MBEDTLS_VERSION_MAJOR >= 4 && !defined(MBEDTLS_THREADING_C)
constexpr bool kNeedsLock = true;
#else
constexpr bool kNeedsLock = false;
#endif

std::recursive_mutex library_mutex;

}  // namespace

std::string library_version() {
#if defined(MBEDTLS_VERSION_C)
  const unsigned number = mbedtls_version_get_number();
  return join({std::to_string(number >> 24), ".", std::to_string(number >> 16 & 0xff), ".",
               std::to_string(number >> 8 & 0xff)});
#else
  return MBEDTLS_VERSION_STRING;
#endif
}

bool library_has_tls13() {
#if defined(MBEDTLS_SSL_PROTO_TLS1_3)
  return true;
#else
  return false;
#endif
}

void initialize_library() {
#if MBEDTLS_VERSION_MAJOR >= 4
  static const psa_status_t kStatus = psa_crypto_init();
  ASSERT(kStatus == PSA_SUCCESS);  // out of memory, or a kernel without random numbers
#endif
}

LibraryLock::LibraryLock() {
  initialize_library();
  if (kNeedsLock) library_mutex.lock();
}

LibraryLock::~LibraryLock() {
  if (kNeedsLock) library_mutex.unlock();
}

}  // namespace coracle::pki
