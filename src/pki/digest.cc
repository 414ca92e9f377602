// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/digest.h"

#include <mbedtls/md.h>

#include "pki/mbedtls.h"

namespace coracle::pki {

class Digest::State {
 public:
  explicit State(mbedtls_md_type_t type) : info_(mbedtls_md_info_from_type(type)) {
    initialize_library();
    mbedtls_md_init(&context_);
    ASSERT(mbedtls_md_setup(&context_, info_, 0) == 0);
    ASSERT(mbedtls_md_starts(&context_) == 0);
  }
  ~State() { mbedtls_md_free(&context_); }
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  void add(std::string_view bytes) {
    ASSERT(mbedtls_md_update(&context_, raw(bytes), bytes.size()) == 0);
  }

  std::string finish() {
    unsigned char out[32];
    ASSERT(mbedtls_md_finish(&context_, out) == 0);
    return {reinterpret_cast<const char*>(out), mbedtls_md_get_size(info_)};
  }

 private:
  const mbedtls_md_info_t* info_;
  mbedtls_md_context_t context_;
};

Digest::Digest(Algorithm algorithm)
    : state_(std::make_unique<State>(algorithm == Algorithm::kMd5 ? MBEDTLS_MD_MD5
                                                                  : MBEDTLS_MD_SHA256)) {}
Digest::~Digest() = default;
void Digest::add(std::string_view bytes) {
  state_->add(bytes);
}
std::string Digest::finish() {
  return state_->finish();
}

std::string sha256(std::string_view bytes) {
  Sha256 digest;
  digest.add(bytes);
  return digest.finish();
}

std::string hmac_sha256(std::string_view key, std::string_view text) {
  constexpr size_t kBlock = 64;
  std::string padded = key.size() > kBlock ? sha256(key) : std::string(key);
  padded.resize(kBlock, '\0');
  std::string inner;
  std::string outer;
  for (const char c : padded) {
    inner += static_cast<char>(c ^ 0x36);
    outer += static_cast<char>(c ^ 0x5c);
  }
  return sha256(outer + sha256(inner.append(text)));
}

bool equal_in_constant_time(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;  // lengths of digests and tokens are no secret
  volatile unsigned char different = 0;
  for (size_t i = 0; i < a.size(); i++) {
    different = static_cast<unsigned char>(different | (a[i] ^ b[i]));
  }
  return different == 0;
}

}  // namespace coracle::pki
