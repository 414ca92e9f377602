// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>

namespace coracle::pki {

class Digest {
 public:
  ~Digest();
  Digest(const Digest&) = delete;
  Digest& operator=(const Digest&) = delete;
  void add(std::string_view bytes);
  std::string finish();  // raw bytes; once

 protected:
  enum class Algorithm : unsigned char { kSha256, kMd5 };
  explicit Digest(Algorithm algorithm);

 private:
  class State;
  std::unique_ptr<State> state_;
};

struct Sha256 : Digest {
  Sha256() : Digest(Algorithm::kSha256) {}
};

// It is only for protocols that demand it as a checksum.
struct Md5 : Digest {
  Md5() : Digest(Algorithm::kMd5) {}
};

std::string sha256(std::string_view bytes);                            // 32 raw bytes
std::string hmac_sha256(std::string_view key, std::string_view text);  // RFC 2104
bool equal_in_constant_time(std::string_view a, std::string_view b);

}  // namespace coracle::pki
