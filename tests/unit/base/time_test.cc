// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/time.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/timestamp.h"

namespace coracle {
namespace {

TEST(Time, MoreSecondsThanFitAreStillALongTime) {
  const Wall today = *parse_rfc3339("2026-11-20T00:00:00Z");
  EXPECT_GT(rfc3339(today + seconds(9'999'999'999)), "2126");
  EXPECT_GT(rfc3339(today + seconds(INT64_MAX) + seconds(INT64_MAX)), "2226");
  EXPECT_LT(today + seconds(INT64_MIN), Wall{});
}

TEST(Time, FormatsAndParsesAcrossLeapYearsAndTheEpoch) {
  for (const char* text : {"1970-01-01T00:00:00Z", "2000-02-29T23:59:59Z", "2026-11-20T21:01:37Z",
                           "1969-12-31T23:59:59Z", "2038-01-19T03:14:08Z"}) {
    const auto at = parse_rfc3339(text);
    ASSERT_TRUE(at) << text;
    EXPECT_EQ(rfc3339(*at), text);
  }
  EXPECT_EQ(parse_rfc3339("1970-01-01T01:00:00.5+01:00")->ns, 500'000'000);
}

TEST(Time, KnowsEveryYearOfFourDigits) {
  for (const char* text :
       {"0000-01-01T00:00:00Z", "0001-01-01T00:00:02Z", "9999-12-31T23:59:59Z"}) {
    const auto at = parse_timestamp(text);
    ASSERT_TRUE(at) << text;
    EXPECT_EQ(write_timestamp(*at, 0), text);
    EXPECT_FALSE(parse_rfc3339(text)) << text;  // nanoseconds of 64 bits end earlier
  }
  EXPECT_FALSE(parse_timestamp("0000-01-01T00:00:00+01:00"));
}

TEST(Time, RefusesWhatIsNotRfc3339) {
  for (const char* text :
       {"", "2026-02-29T00:00:00Z", "2026-01-01 00:00:00Z", "2026-13-01T00:00:00Z",
        "2026-01-01T00:00:00", "2026-01-01T00:00:00.Z", "2026-01-01T24:00:00Z"}) {
    EXPECT_FALSE(parse_rfc3339(text)) << text;
  }
}

TEST(Time, PrintsAgesAsKubectlDoes) {
  EXPECT_EQ(human_duration(seconds(119)), "119s");
  EXPECT_EQ(human_duration(seconds(200)), "3m20s");
  EXPECT_EQ(human_duration(minutes(179)), "179m");
  EXPECT_EQ(human_duration(minutes(60 * 5)), "5h");
  EXPECT_EQ(human_duration(minutes(60 * 47)), "47h");
  EXPECT_EQ(human_duration(minutes(60 * 98)), "4d2h");
}

TEST(Bytes, Crc32cMatchesTheCastagnoliCheckValueAndChains) {
  EXPECT_EQ(crc32c("123456789"), 0xE3069283u);
  EXPECT_EQ(crc32c("56789", crc32c("1234")), crc32c("123456789"));
}

TEST(Bytes, Base64RoundTripsAndRefusesNonCanonicalText) {
  for (const char* text : {"", "f", "fo", "foo", "foob", "fooba", "foobar"}) {
    EXPECT_EQ(from_base64(base64(text)), text);
    EXPECT_EQ(from_base64url(base64url(text)), text);
  }
  EXPECT_EQ(base64("foob"), "Zm9vYg==");
  EXPECT_FALSE(from_base64("Zm9vYg"));
  EXPECT_FALSE(from_base64("Zm9vYh=="));
  EXPECT_FALSE(from_base64("Zm9 Yg=="));
}

}  // namespace
}  // namespace coracle
