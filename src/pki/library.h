// SPDX-License-Identifier: GPL-2.0-or-later
// The mbedTLS that this program uses, and access to its global state.
#pragma once

#include <string>

namespace coracle::pki {

std::string library_version();  // "3.6.6"; of a shared library, the one that was loaded
bool library_has_tls13();

// mbedTLS 4 needs this before any other call. It may be repeated.
void initialize_library();

// mbedTLS 4 keeps all keys in one table, which it protects only with MBEDTLS_THREADING_C. Without
// that option, this serializes the threads that use keys. It may be nested, and initializes the
// library.
class LibraryLock {
 public:
  LibraryLock();
  ~LibraryLock();
  LibraryLock(const LibraryLock&) = delete;
  LibraryLock& operator=(const LibraryLock&) = delete;
};

}  // namespace coracle::pki
