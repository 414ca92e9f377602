// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/signing_request.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "pki/certificate.h"
#include "pki/der.h"
#include "tests/unit/pki/counting_random.h"

namespace coracle::pki {
namespace {

// openssl req -new -key (EC P-256) -subj /O=system:nodes/CN=system:node:n1
//   -addext subjectAltName=DNS:n1,IP:10.0.0.1
constexpr std::string_view kServing = R"(-----BEGIN CERTIFICATE REQUEST-----
MIIBETCBuAIBADAwMRUwEwYDVQQKDAxzeXN0ZW06bm9kZXMxFzAVBgNVBAMMDnN5
c3RlbTpub2RlOm4xMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEpUX1YIQFfhoQ
N5yrBJhdNtCuvHARl2RgL7H7XvHET3KumLOomOKlrXBw2gXT/sfp2PrM4GkpVe5H
51AoPZ1sc6AmMCQGCSqGSIb3DQEJDjEXMBUwEwYDVR0RBAwwCoICbjGHBAoAAAEw
CgYIKoZIzj0EAwIDSAAwRQIgIfqSiPgdzlD0iJzD9oWDtg41ZwBjz9/EPNRgatrG
h4sCIQDS2c+OShN+3pkLcqTsDeDjWOl3+lK6O0XbaFpjL3Fjtw==
-----END CERTIFICATE REQUEST-----
)";
// openssl req -new -newkey rsa:2048 -subj /O=dev/O=ops/CN=jane
constexpr std::string_view kRsa = R"(-----BEGIN CERTIFICATE REQUEST-----
MIICcDCCAVgCAQAwKzEMMAoGA1UECgwDZGV2MQwwCgYDVQQKDANvcHMxDTALBgNV
BAMMBGphbmUwggEiMA0GCSqGSIb3DQEBAQUAA4IBDwAwggEKAoIBAQDbQXy//oAm
i8XoguDiV4lz3Fbsz3lyi7ex+w2ToKZbjj1wpGusiRDAXFzBJYABo6B4ilDELqBa
ujLM3AzAr8pLdcxafNFFd3jHWmYFEGucq2WtttBmTmJXLkTyhaSTae3q30i6GwIS
Gc188bI/h0cwjOc8YiSgz6Sbo89NzA/PUXjL1hnC1D4MMzD6L3WsYUa1gitSLeC4
YeCUdZnSkIKzo2J/YWUKqYlUo2YJEvHaOQZGutVbwldS8h7hiMneOrq1HmEA0DPO
9Uf17N17G6+UQ/KJJy9mI1b/lzleZ//v90NeJFfq+zrMy4yLawshhjupGgkjbo8K
kjrBGzI2teVdAgMBAAGgADANBgkqhkiG9w0BAQsFAAOCAQEAZzmBekbFntJx9tGw
chxqFnnLTdKW91Ien2FbawYs/Gkn7dS7pcvZ/jrtOfrW+IfeAsu1RbMGOi1DKu8P
eTF+JkfK3hlzVnE1x4iP6cDNkQNVZQk/0U1Rpcd/JQE0NuAHM+lueYUcujHE/qBd
nm2e30H9wQ0dKlWkJ+u5hyvOZ4cKF20V3VplqLuaUN6FxaEyC388I773/M75hhpK
muLrn0au6yZQGoTFLWH1+zq7Xg1o4J38fRSodN3kigOtP6NXos/bf160ycu6T9zg
BaWo4GPATHnLvBZhjVwuKvYsAnD26XqiPkFt0DQeqX+GaV3MM9fnVWnmUUEhTAhp
YyoTZw==
-----END CERTIFICATE REQUEST-----
)";
constexpr std::string_view kShortRsa = R"(-----BEGIN CERTIFICATE REQUEST-----
MIIBTjCBuAIBADAPMQ0wCwYDVQQDDARqYW5lMIGfMA0GCSqGSIb3DQEBAQUAA4GN
ADCBiQKBgQCravA56r0k9tUibaudUBrWKf5h/OD9DoXBktHtgLJ/1KjHQ67VPooO
7dc9xaI4SaOedO8EcxXl4azi0Pf8HOXPsYJm5sMwZeEkfU02OF/Z891Um2VLVNcF
sRRRjcGFowUlQ913S1jsSMyKseTWRyikhRk7lBpwZbp9AqUe5KWMSQIDAQABoAAw
DQYJKoZIhvcNAQELBQADgYEAhAUTITBYDjz+LWaglHY0/rG4kovHgwTQI3bAPH5t
evIvIQTT0YGUGFPJJVTjDDJCHzTT0uvD3G2VEl4lMCx+SSYl7hpGTKVDjAIvjfiK
4oH4eD6nlIgHbJ24asgbclKyrLdaahVh2I2yOtNaLjq6n0BDIPASTRikcmxeTMZq
jGc=
-----END CERTIFICATE REQUEST-----
)";

TEST(SigningRequest, SaysWhoAndUnderWhichNames) {
  const auto request = read_signing_request(kServing);
  ASSERT_TRUE(request) << request.error().message;
  EXPECT_EQ(request->common_name, "system:node:n1");
  EXPECT_EQ(request->organizations, std::vector<std::string>{"system:nodes"});
  EXPECT_TRUE(request->names(NameKind::kDns));
  EXPECT_TRUE(request->names(NameKind::kAddress));
  EXPECT_FALSE(request->names(NameKind::kEmail));
  EXPECT_FALSE(request->names(NameKind::kUri));
}

TEST(SigningRequest, BecomesACertificateOfTheSameKeyAndNames) {
  CountingRandom random;
  CertificateOptions authority;
  authority.common_name = "ca";
  authority.usage = Usage::kAuthority;
  authority.not_before = *parse_rfc3339("2024-01-01T00:00:00Z");
  authority.not_after = *parse_rfc3339("2040-01-01T00:00:00Z");
  const auto ca = self_signed(authority, random);
  ASSERT_TRUE(ca);
  for (const std::string_view pem : {kServing, kRsa}) {
    const auto request = read_signing_request(pem);
    ASSERT_TRUE(request) << request.error().message;
    CertificateOptions options = authority;
    options.usage = Usage::kClient;
    options.common_name = request->common_name;
    options.subject = request->subject;
    options.alternative_names = request->alternative_names;
    const auto certificate = certify_der(options, request->public_key, *ca, random);
    ASSERT_TRUE(certificate) << certificate.error().message;
    EXPECT_TRUE(check_issued_by(*certificate, ca->certificate_pem));
    const auto facts = read_certificate(*certificate);
    ASSERT_TRUE(facts);
    EXPECT_EQ(facts->common_name, request->common_name);
    EXPECT_EQ(facts->organizations, request->organizations);
    EXPECT_EQ(facts->names.size(), pem == kServing ? 2U : 0U);
  }
}

TEST(SigningRequest, MustBeSignedByItsOwnKey) {
  EXPECT_EQ(read_signing_request("none").error().message,
            "PEM block type must be CERTIFICATE REQUEST");
  std::string other(kServing);
  const size_t at = other.find("MII") + 40;
  other[at] = other[at] == 'A' ? 'B' : 'A';
  EXPECT_FALSE(read_signing_request(other));
  EXPECT_EQ(read_signing_request(kShortRsa).error().message,
            "malformed certificate request: RSA keys must have at least 2048 bits");
}

TEST(SigningRequest, SurvivesEveryTruncationAndBitFlip) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE REQUEST-----\n";
  constexpr std::string_view kEnd = "-----END CERTIFICATE REQUEST-----\n";
  std::string text;
  for (char c : kServing.substr(kBegin.size(), kServing.size() - kBegin.size() - kEnd.size())) {
    if (c != '\n') text += c;
  }
  const std::string der = from_base64(text).value();
  // A few bits lie outside of what is signed, and say nothing.
  const auto try_it = [&](const std::string& bad) {
    const auto request = read_signing_request(join({kBegin, base64(bad), "\n", kEnd}));
    if (!request) return;
    EXPECT_EQ(bad.size(), der.size());
    EXPECT_EQ(request->common_name, "system:node:n1");
    EXPECT_NE(der.find(request->alternative_names), std::string::npos);
  };
  for (size_t size = 0; size < der.size(); ++size)
    try_it(der.substr(0, size));
  for (size_t at = 0; at < der.size(); ++at) {
    std::string bad = der;
    bad[at] = static_cast<char>(bad[at] ^ (1 << (at % 8)));
    try_it(bad);
  }
}

}  // namespace
}  // namespace coracle::pki
