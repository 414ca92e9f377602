// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "base/search.h"
#include "cluster/offsite/backup_download.h"
#include "cluster/offsite/s3_options.h"
#include "cluster/offsite/series_upload.h"
#include "port/sim/world.h"
#include "tests/unit/cluster/fake_s3.h"
#include "tests/unit/node/fakes.h"

namespace coracle::cluster {
namespace {

constexpr size_t kPlainPartBytes = kBackupRecordBytes * kRecordsPerPart;

struct MachineWithLinks {
  port::Clock& clock() { return machine.clock(); }
  port::Random& random() { return machine.random(); }
  port::Network& network() { return machine.network(); }
  port::Disk& disk() { return machine.disk(); }
  port::JobQueues& queues() { return machine.queues(); }
  port::Links& links() { return fake_links; }

  port_sim::Machine& machine;
  node::FakeLinks fake_links = {};
};

struct OffsiteTest : ::testing::Test, UploadContent {
  OffsiteTest() {
    config.s3_endpoint = "http://127.0.0.1:9000";
    config.s3_bucket = "b";
    config.s3_access_key = "id";
    config.s3_secret_key = "hidden";
    config.secrets_key = "/key";
    config.backup_retention = 5;
    use_keys("a");
  }
  void use_keys(std::string_view digits) {
    std::string text;
    for (const char digit : digits)
      text += std::string(64, digit) + "\n";
    EXPECT_TRUE(host.disk().write_file("/key", text, 0600));
    EXPECT_TRUE(vault.load());
  }
  Result<BackupKey> begin(BackupName& name) override {
    name.key = vault.key_ids().front();
    return make_backup_key(vault, policy.series + name.text(), host.random());
  }
  Result<std::string> read() override {
    if (unread.empty() && source_breaks) return fail(Code::kIo, "broken");
    return std::exchange(unread, {});
  }
  Result<S3Target> target(S3Values changed = {}) {
    changed.merge(s3_values_of(config, host.disk()).value());
    return parse_s3_target(changed);
  }
  Result<SeriesStatus> upload(std::string content, Duration later = minutes(24 * 60)) {
    unread = std::move(content);
    s3.now = s3.now + later;
    const auto queue = host.queues().create_interruptible("test");
    http::S3Client client(target()->location, queue->context(), host.disk(), Wall{});
    return update_series(client, policy, *this, host.random());
  }
  // The content, or the error's message.
  std::string download(std::string_view url = "s3://b") {
    const auto opened = open_backup_download(host, config, url, policy.series);
    if (!opened) return opened.error().message;
    std::string content;
    std::string buffer(10'000, '\0');
    while (true) {
      const Result<size_t> got = (*opened)->reader.read(buffer.data(), buffer.size());
      if (!got || *got == 0) return got ? content : got.error().message;
      content.append(buffer, 0, *got);
    }
  }

  port_sim::World world{1};
  MachineWithLinks machine{world.machine()};
  Host host = machine;
  FakeS3 s3{world.machine().queues()};
  store::Vault vault{{"/key", {}}, host.disk(), host.random()};
  Config config;
  SeriesPolicy policy{"state/", 1, minutes(60), 2};
  std::string unread;
  bool source_breaks = false;
};

TEST_F(OffsiteTest, SizesAroundRecordsAndPartsComeBackWhole) {
  for (const size_t size : {size_t{0}, kBackupRecordBytes, kPlainPartBytes - 1, kPlainPartBytes,
                            2 * kPlainPartBytes + 1}) {
    std::string content(size, '\0');
    host.random().fill(content.data(), size);
    ASSERT_TRUE(upload(content));
    EXPECT_TRUE(download() == content) << size;
  }
  EXPECT_EQ(s3.objects.size(), 2u + 3u);
}

TEST_F(OffsiteTest, TruncatedSwappedAndRenamedObjectsAreRefused) {
  const std::string path = upload(std::string(2 * kPlainPartBytes + 9, 'x'))->url.substr(7);
  const auto intact = s3.objects;
  const auto is_refused = [&] {
    const bool refused = contains(download(), "is damaged");
    s3.objects = intact;
    return refused;
  };
  s3.objects[path].resize(s3.objects[path].size() - 9 - 28);
  EXPECT_TRUE(is_refused());
  s3.objects[path][12] = '{';  // as if the key were not encrypted
  EXPECT_TRUE(is_refused());
  s3.objects["parts/" + path + "/0"].swap(s3.objects["parts/" + path + "/1"]);
  EXPECT_TRUE(is_refused());
  s3.objects["state/1" + path.substr(7)] = s3.objects[path];
  EXPECT_TRUE(is_refused());
  EXPECT_FALSE(is_refused());
}

TEST_F(OffsiteTest, TheBucketSaysWhenABackupIsDueAndNumbersOrderThem) {
  ASSERT_TRUE(upload("1"));
  EXPECT_EQ(upload("early", minutes(20))->due_in, minutes(40));
  EXPECT_EQ(download(), "1");
  ASSERT_TRUE(upload("2"));
  ASSERT_TRUE(upload("3", minutes(-5'000'000)));
  EXPECT_EQ(download(), "3");
  EXPECT_EQ(s3.objects.size(), 2u);
}

TEST_F(OffsiteTest, AnEmptySuccessorNeitherAgesOutNorHidesAClaim) {
  policy.series = claim_series("default", "state");
  const std::string good = upload(std::string(kPlainPartBytes, 'x'))->url;
  policy.owner = 2;
  for (int i = 0; i < 4; ++i)
    ASSERT_TRUE(upload(""));
  EXPECT_PRED2(contains, download(), good);
  EXPECT_EQ(download(good).size(), kPlainPartBytes);
}

TEST_F(OffsiteTest, EachKeyFindsItsOwnClusterAndKeepsABackup) {
  const std::string before = upload("before")->url;
  use_keys("ba");
  for (int i = 0; i < 3; ++i)
    ASSERT_TRUE(upload("rotated"));
  use_keys("c");
  policy.owner = 2;
  ASSERT_TRUE(upload("other"));
  use_keys("ba");
  EXPECT_EQ(download(), "rotated");
  use_keys("a");
  EXPECT_PRED2(contains, download(), "name this older backup: " + before);
  EXPECT_EQ(download(before), "before");
}

TEST_F(OffsiteTest, AnOutageAtAnyRequestLeavesAWholeBackupAndNoGarbage) {
  policy.retention = 1;
  const std::string content(kPlainPartBytes, 'x');
  ASSERT_TRUE(upload(content));
  const auto before = s3.objects;
  for (int cut = 1;; ++cut) {
    s3.objects = before;
    s3.outage_begin = s3.requests + cut;
    s3.outage_end = INT32_MAX;
    if (upload(content)) break;
    s3.outage_end = 0;
    EXPECT_TRUE(download() == content) << cut;
    ASSERT_TRUE(upload("small"));
    ASSERT_EQ(s3.objects.size(), 1u) << cut;
  }
  s3.outage_begin = s3.requests + 4;
  s3.outage_end = s3.outage_begin + 10;
  EXPECT_TRUE(upload(content)) << "a short outage only repeats a request";
}

TEST_F(OffsiteTest, AFailedUploadReplacesNothing) {
  policy.retention = 1;
  ASSERT_TRUE(upload("good"));
  s3.corrupts = true;
  EXPECT_PRED2(contains, upload("bad").error().message, "differs");
  s3.corrupts = false;
  source_breaks = true;
  EXPECT_FALSE(upload("half"));
  EXPECT_EQ(download(), "good");
}

TEST_F(OffsiteTest, AHeadThatWasNeverVerifiedAgesOutNothing) {
  policy.retention = 1;
  const std::string good = upload("good")->url;
  s3.corrupts = true;
  s3.refused_method = "DELETE";
  EXPECT_FALSE(upload("bad"));
  s3.refused_method.clear();
  EXPECT_FALSE(upload("bad"));
  EXPECT_EQ(download(good), "good");
}

TEST_F(OffsiteTest, BackupsContinueWithoutTheRightToDelete) {
  policy.retention = 1;
  s3.refused_method = "DELETE";
  ASSERT_TRUE(upload("1"));
  for (const char* content : {"2", "3"}) {
    EXPECT_PRED2(contains, upload(content).error().message, "old ones were not removed");
    EXPECT_EQ(download(), content);
  }
}

TEST_F(OffsiteTest, AnswersWithoutEndFail) {
  s3.lists_without_end = true;
  EXPECT_EQ(upload("x").error().code, Code::kTooLarge);
  s3.endless = "x";
  EXPECT_EQ(upload("x").error().code, Code::kTimeout);
  s3.endless.resize(10'000);
  EXPECT_EQ(upload("x").error().code, Code::kTooLarge);
}

TEST_F(OffsiteTest, KeysAreReadAsInK3sOrRefusedByName) {
  EXPECT_EQ(target({{"etcd-s3-timeout", "1h0m30s\n"}})->location.timeout, seconds(3630));
  EXPECT_EQ(target({{"etcd-s3-folder", "/a//b"}})->location.folder, "a/b/");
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

TEST_F(OffsiteTest, OptionsBecomeSettings) {
  const auto secret_name = [&] {
    Config resolved = config;
    const Result<> outcome = resolve_s3_options(resolved, host.disk());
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

// The example of a listing in AWS's description of the signature.
TEST(S3Signature, MatchesThePublishedExample) {
  http::ClientRequest request{
      "GET", *http::parse_url("https://examplebucket.s3.amazonaws.com/?max-keys=2&prefix=J")};
  http::sign_s3_request(request, {"id", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}, "us-east-1",
                        unix_time(1'369'353'600));
  EXPECT_PRED2(contains, request.headers.back().value,
               "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

}  // namespace
}  // namespace coracle::cluster
