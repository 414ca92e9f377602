// SPDX-License-Identifier: GPL-2.0-or-later
// OpenSSL has made these keys, and their signatures of "text".
#include "pki/public_key.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle::pki {
namespace {

constexpr const char* kRsaPublic =
    "MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAjUXuvem/3qFFoIEn/iOkp/e7NXadfhQSDrKektvW"
    "9U9T6VmuBK9yNC3/lyd4DgF6ojOOSV7OYi74b9ktIdcrtJdtac2yl1gvl8AQ/NU6AUs/7/fSPXjxmJtpr+qQ"
    "oFGz9/Dxk7HvkHeEF14AGa4LK6VQPGFTG/dbf7iwECbJePsCK5ZdfmRKBOlKMvp9J3WoiYyo81GvBGkFZyEg"
    "uKNwKUM4BMlPqei+bOLNy+iE+fnevV8IV2sh0VK+FJoms2H4ApRN8tT9yXdRngn2F+GAgMMIoELqmV8DRe2f"
    "QVHW84IcnlHYUeQAgwVoDM4VFeB/S05fn2sE/hivgSKGUzgMYQIDAQAB";
constexpr const char* kRs256Signature =
    "WBouTY7DQRZaUBeuL5LkStOgfKY7MK2eRIggvuXSGfyt9wEr/pFHTGSbdTNkSiObyVLde9LcIzSBS2NXM1Mv"
    "/KcDnazxbjpe492MevNluMgjmfN9pJjS7jXTSsJVG7lXnWIRFl5lve3lcgrlC2FlBKIusWz1RZKeGpZSFiaT"
    "ky8kI6C51gsL+GRuK1Ry9vktdH3PJ3S3rBX21gwaGeYOQyX1nJHClyz+twcvDNYrGQN0h6owjvKyW9Ldoy9S"
    "Gpm1SpAD2GI8rGbx6vY5/1wG+UzCXX87YHuuUg+SO7lFyjmHagAypZchrpNhfQgMhm/O6nZYwgJSuji0INf0"
    "nXBYQg==";
constexpr const char* kPs384Signature =
    "BqjoKkBkz75dZYXY2gNlz5DN8RuHCIa4G/ypeOvQKCbj9wD99NgbyY26ARBR5Nud2pp5/B6q+cbzvy9kZZLt"
    "QajiBTa++66Kr3tTGEz1j4pW4RglS4BNbN+HLM34BCZf+BeYs0Cv6MQpzKO9STxdu7ulzs7qTabSoJ+Gpxu3"
    "EXA+AvhVgnBM8Cm5sRDa4CGq0dGwhAj+/7Bnis3K94hCz3G3SiEcy2G89WAdzFnY4vokHJrTLu7Yt81JDww2"
    "bKK7LERQIyVGy8/8uWJD4Q4aftoNiq1Rka0uCos8fao6J023D4mmxHLFK8Hge2phM2ep47DgevQlsR7+qMR7"
    "cjHmNA==";
constexpr const char* kP521Public =
    "MIGbMBAGByqGSM49AgEGBSuBBAAjA4GGAAQBRw/jQncOIWfewVE2zR4IiKTS82BG3U4T6x2P4qGaNeLpW9Gu"
    "iAdGKd+7nVFYWsbvloj53Kc552HIydxuU4FROSUAYCSwesdZkmPKG6AXGi91NW0JWohG+bociUJav4DzxSf6"
    "xCdP4ZPR3uIs653QQ7eBMyl+8IjnkAftzO7lHxdyvXg=";
constexpr const char* kEs512Signature =
    "MIGHAkFDnNxAn3fek4YPctWmAHwbFLcTNLBTm553f5gtPg4tyfDs8ExSx+yIxiRffr3XeNcE1yod2C2Tjxbt"
    "i3cWgoI2BwJCAJ4VTutyNasXSV5DUxmerDC7mvau8m/p0fNFILkHlO35AlHm+6YiGw2/yf6e3jWtT9oFu+Hd"
    "6pWI0YNaY6lHDmOK";
constexpr const char* kEd25519Public =
    "MCowBQYDK2VwAyEAXpfTYY3BfnTLrJtvhgUSggRPNyTUpk7YbVmwqnW1nSI=";
constexpr const char* kRsa1024Public =
    "MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQDHL9NrOXU2z4CYJcR8ys8G6XzjBT8OISBVIF0VXCAMnN0h"
    "Sn0bVkI25NEvFL/krc5SeqTgcv+48hKD7sllgw75TkRTG+3+cQt8H8tPm0cEgk1ICrf8cadREEh2nLYq1i24"
    "lU+XJkHitQdsH6RbLtnrS09hmEkUJxhZE3el/eNCrQIDAQAB";

std::string public_pem(std::string_view body) {
  return join({"-----BEGIN PUBLIC KEY-----\r\n", body, "\r\n-----END PUBLIC KEY-----\r\n"});
}

TEST(PublicKeys, VerifyOnlyTheirOwnScheme) {
  const std::vector<PublicKey> keys =
      *public_keys_from_pem(public_pem(kRsaPublic) + public_pem(kP521Public));
  const SignatureScheme schemes[] = {{256, false}, {384, true}, {512, false}};
  const char* signatures[] = {kRs256Signature, kPs384Signature, kEs512Signature};
  for (size_t i = 0; i < 3; ++i) {
    const std::string signature = *from_base64(signatures[i]);
    for (size_t j = 0; j < 3; ++j)
      EXPECT_EQ(verify_signature(keys[i / 2], schemes[j], "text", signature), i == j) << i << j;
    EXPECT_FALSE(verify_signature(keys[i / 2], schemes[i], "test", signature));
    EXPECT_FALSE(verify_signature(keys[i / 2], schemes[i], "text", signature.substr(1)));
  }
}

TEST(PublicKeys, RefuseWhatIsWeakOrUnknown) {
  for (const char* body : {kEd25519Public, kRsa1024Public, "", "AAAA", "?"})
    EXPECT_FALSE(public_keys_from_pem(public_pem(body))) << body;
  EXPECT_FALSE(public_keys_from_pem(public_pem(kRsaPublic) + "-----BEGIN PUBLIC KEY-----"));
}

}  // namespace
}  // namespace coracle::pki
