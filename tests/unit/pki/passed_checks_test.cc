// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/passed_checks.h"

#include <gtest/gtest.h>

#include "pki/certificate.h"
#include "pki/integrity.h"
#include "tests/unit/pki/counting_random.h"

namespace coracle::pki {
namespace {

class PassedChecksTest : public ::testing::Test {
 protected:
  void SetUp() override {
    const PassedChecks::Scope scope(first_);
    CertificateOptions options;
    options.common_name = "ca";
    options.not_after = Wall{} + seconds(1000);
    options.usage = Usage::kAuthority;
    ca_ = *self_signed(options, random_);
    other_ca_ = *self_signed(options, random_);
    options.common_name = "leaf";
    options.usage = Usage::kClient;
    leaf_ = *issue(options, ca_, random_);
  }
  PassedChecks check_all(const std::string& stored) {
    PassedChecks checks(stored);
    const PassedChecks::Scope scope(checks);
    EXPECT_TRUE(check_key(leaf_.key_pem, random_));
    EXPECT_TRUE(check_signature(ca_.certificate_pem, ca_.certificate_pem));
    EXPECT_TRUE(check_issued_by(leaf_.certificate_pem, ca_.certificate_pem));
    return checks;
  }
  static std::string damage(std::string pem) {  // in a key's scalar, or a serial number
    char& c = pem[pem.find('\n') + 30];
    c = c == 'A' ? 'B' : 'A';
    return pem;
  }

  CountingRandom random_;
  PassedChecks first_{""};
  KeyAndCertificate ca_, other_ca_, leaf_;
};

TEST_F(PassedChecksTest, TheNextStartAddsNothingAndDropsWhatItDoesNotUse) {
  const PassedChecks second = check_all(first_.text());
  EXPECT_FALSE(second.has_additions());
  EXPECT_LT(second.text().size(), first_.text().size());
}

TEST_F(PassedChecksTest, ADamagedRecordIsMadeAgain) {
  for (const std::string& stored :
       {std::string(), std::string(999, '\0'), first_.text().substr(0, 99)}) {
    const PassedChecks again = check_all(stored);
    EXPECT_TRUE(again.has_additions());
    EXPECT_EQ(again.text(), check_all(first_.text()).text());
  }
}

TEST_F(PassedChecksTest, ChangedBytesFailEveryTime) {
  const PassedChecks::Scope scope(first_);
  for (int i = 0; i < 2; ++i) {
    EXPECT_FALSE(check_key(damage(leaf_.key_pem), random_));
    EXPECT_FALSE(check_signature(damage(ca_.certificate_pem), ca_.certificate_pem));
    EXPECT_FALSE(check_issued_by(damage(leaf_.certificate_pem), ca_.certificate_pem));
    EXPECT_FALSE(check_issued_by(leaf_.certificate_pem, other_ca_.certificate_pem));
  }
}

}  // namespace
}  // namespace coracle::pki
