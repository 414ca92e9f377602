// SPDX-License-Identifier: GPL-2.0-or-later
// The published vectors of what restic's format needs.
#include "pki/stream_cipher.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "pki/digest.h"
#include "pki/scrypt.h"

namespace coracle::pki {
namespace {

// NIST SP 800-38A, F.5.5. The counter's last byte overflows.
TEST(AesCtr, MatchesThePublishedVectorInPiecesOfAnySize) {
  for (size_t first = 0; first <= 32; ++first) {
    AesCtr cipher(*from_hex("603deb1015ca71be2b73aef0857d77811f352c073b6108d72d9810a30914dff4"),
                  *from_hex("f0f1f2f3f4f5f6f7f8f9fafbfcfdfeff"));
    std::string text =
        *from_hex("6bc1bee22e409f96e93d7e117393172aae2d8a571e03ac9c9eb76fac45af8e51");
    cipher.apply(std::span(text).first(first));
    cipher.apply(std::span(text).subspan(first));
    EXPECT_EQ(hex(text), "601ec313775789a5b7a7f504bbf3d228f443e3ca4d62b59aca84e990cacaf5c5")
        << first;
  }
}

// RFC 8439, 2.5.2.
TEST(Poly1305, MatchesThePublishedVectorInPiecesOfAnySize) {
  const std::string_view text = "Cryptographic Forum Research Group";
  for (size_t first = 0; first <= text.size(); ++first) {
    Poly1305 mac(*from_hex("85d6be7857556d337f4452fe42d506a80103808afb0db2fd4abff6af4149f51b"));
    mac.add(text.substr(0, first));
    mac.add(text.substr(first));
    const Poly1305::Tag tag = mac.finish();
    EXPECT_EQ(hex({tag.data(), tag.size()}), "a8061dc1305136c6c22b8baf0c0127a9") << first;
  }
}

// RFC 7914, 12.
TEST(Scrypt, MatchesThePublishedVector) {
  EXPECT_EQ(hex(scrypt("", "", 16)),
            "77d6576238657b203b19ca42c18a0497f16b4844e3074ae8dfdffa3fede21442"
            "fcd0069ded0948f8326a753a0fc81f17e8d3e0fb2e0d3628cf35e20c38d18906");
}

// RFC 1321, A.5.
TEST(Md5, MatchesThePublishedVector) {
  Md5 md5;
  md5.add("abc");
  EXPECT_EQ(hex(md5.finish()), "900150983cd24fb0d6963f7d28e17f72");
}

}  // namespace
}  // namespace coracle::pki
