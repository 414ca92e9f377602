// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "backup/api/s3_options.h"
#include "backup/s3/responses.h"
#include "base/bytes.h"
#include "base/search.h"
#include "port/sim/world.h"

namespace coracle::backup {
namespace {

struct S3OptionsTest : ::testing::Test {
  S3OptionsTest() {
    config.s3_endpoint = "http://127.0.0.1:9000";
    config.s3_bucket = "b";
    config.s3_access_key = "id";
    config.s3_secret_key = "hidden";
    config.backup_retention = 5;
  }
  Result<S3Target> target(S3Values changed = {}) {
    changed.merge(s3_values_of(config, disk).value());
    return parse_s3_target(changed);
  }

  port_sim::World world{1};
  port::Disk& disk = world.machine().disk();
  Config config;
};

TEST_F(S3OptionsTest, KeysAreReadAsInK3sOrRefusedByName) {
  EXPECT_EQ(target({{"etcd-s3-timeout", "1h0m30s\n"}})->location.timeout, seconds(3630));
  EXPECT_EQ(target({{"etcd-s3-folder", "/a//b"}})->location.folder, "a/b/");
  EXPECT_EQ(target({{"etcd-s3-retention", "0"}})->retention, 0u);
  EXPECT_EQ(target({{"etcd-s3-endpoint", "s3.example"},
                    {"etcd-s3-insecure", "True"},
                    {"etcd-s3-bucket-lookup-type", "dns"}})
                ->location.bucket_url.redacted(),
            "http://b.s3.example/");
  for (const char* name :
       {"bucket", "folder", "region", "insecure", "endpoint", "endpoint-ca", "timeout", "retention",
        "bucket-lookup-type", "skip-ssl-verify", "misspelled"}) {
    const std::string key = join({kS3KeyPrefix, name});
    const std::string message = target({{key, "hidden/../x"}}).error().message;
    EXPECT_PRED2(contains, message, key);
    EXPECT_FALSE(contains(message, "hidden"));
  }
}

TEST_F(S3OptionsTest, ProvidersGetTheAddressesThatTheyAccept) {
  const auto address = [&](const char* endpoint, const char* region) {
    return target({{"etcd-s3-endpoint", endpoint}, {"etcd-s3-region", region}})
        ->location.bucket_url.redacted();
  };
  EXPECT_EQ(address("", "eu-west-1"), "https://b.s3.eu-west-1.amazonaws.com/");
  EXPECT_EQ(address("", "cn-north-1"), "https://b.s3.cn-north-1.amazonaws.com.cn/");
  EXPECT_EQ(address("oss-cn-hangzhou.aliyuncs.com", ""), "https://b.oss-cn-hangzhou.aliyuncs.com/");
  EXPECT_EQ(address("s3.example", ""), "https://s3.example/b/");
}

TEST_F(S3OptionsTest, OptionsBecomeSettings) {
  const auto secret_name = [&] {
    Config resolved = config;
    const Result<> outcome = resolve_backup_options(resolved, disk);
    return outcome ? resolved.s3_config_secret : outcome.error().message;
  };
  EXPECT_PRED2(contains, secret_name(), "no effect");
  config.s3 = true;
  const std::string first = secret_name();
  EXPECT_TRUE(first.starts_with("coracle-s3-"));
  config.s3_secret_key = "another";
  EXPECT_NE(secret_name(), first);
  config.s3 = false;
  config.given = {"etcd-s3"};
  config.s3_config_secret = "named";
  EXPECT_EQ(secret_name(), "");
}

TEST(S3Errors, QuoteTheServerButNoCredential) {
  EXPECT_EQ(
      s3_error({400, {}},
               "<Code>Malformed</Code><Message>gateway-id\nis odd</Message><Region>garage</Region>",
               {"gateway-id", "hidden"})
          .message,
      "status 400 Malformed (***?is odd); etcd-s3-region must be garage");
}

// The example of a listing in AWS's description of the signature.
TEST(S3Signature, MatchesThePublishedExample) {
  http::ClientRequest request{
      "GET", *http::parse_url("https://examplebucket.s3.amazonaws.com/?max-keys=2&prefix=J")};
  sign_s3_request(request, {pki::sha256({})}, {"id", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"},
                  "us-east-1", unix_time(1'369'353'600));
  EXPECT_PRED2(contains, request.headers.back().value,
               "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

}  // namespace
}  // namespace coracle::backup
