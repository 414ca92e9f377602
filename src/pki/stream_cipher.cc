// SPDX-License-Identifier: GPL-2.0-or-later
// PSA offers Poly1305 only together with ChaCha20, so mbedTLS 4 needs its private headers.
#define MBEDTLS_DECLARE_PRIVATE_IDENTIFIERS

#include "pki/stream_cipher.h"

#include <cstring>

#include <mbedtls/version.h>

#include "pki/mbedtls.h"

#if MBEDTLS_VERSION_MAJOR >= 4
#include <mbedtls/private/aes.h>
#include <mbedtls/private/poly1305.h>
#else
#include <mbedtls/aes.h>
#include <mbedtls/poly1305.h>
#endif

namespace coracle::pki {

struct AesCtr::State {
  mbedtls_aes_context context;
  unsigned char counter[kAesBlockBytes];
  unsigned char key_stream[kAesBlockBytes];
  size_t used;  // of the key stream
};

AesCtr::AesCtr(std::string_view key, std::string_view counter) : state_(std::make_unique<State>()) {
  ASSERT(counter.size() == kAesBlockBytes);
  std::memcpy(state_->counter, counter.data(), kAesBlockBytes);
  mbedtls_aes_init(&state_->context);
  const auto bits = static_cast<unsigned>(8 * key.size());
  ASSERT(mbedtls_aes_setkey_enc(&state_->context, raw(key), bits) == 0);
}

AesCtr::~AesCtr() {
  mbedtls_aes_free(&state_->context);
}

void AesCtr::apply(std::span<char> bytes) {
  auto* data = reinterpret_cast<unsigned char*>(bytes.data());
  ASSERT(mbedtls_aes_crypt_ctr(&state_->context, bytes.size(), &state_->used, state_->counter,
                               state_->key_stream, data, data) == 0);
}

struct Poly1305::State {
  mbedtls_poly1305_context context;
};

Poly1305::Poly1305(std::string_view key) : state_(std::make_unique<State>()) {
  ASSERT(key.size() == kPoly1305KeyBytes);
  mbedtls_poly1305_init(&state_->context);
  ASSERT(mbedtls_poly1305_starts(&state_->context, raw(key)) == 0);
}

Poly1305::~Poly1305() {
  mbedtls_poly1305_free(&state_->context);
}

void Poly1305::add(std::string_view bytes) {
  ASSERT(mbedtls_poly1305_update(&state_->context, raw(bytes), bytes.size()) == 0);
}

Poly1305::Tag Poly1305::finish() {
  Tag tag;
  auto* out = reinterpret_cast<unsigned char*>(tag.data());
  ASSERT(mbedtls_poly1305_finish(&state_->context, out) == 0);
  return tag;
}

}  // namespace coracle::pki
