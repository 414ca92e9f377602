// SPDX-License-Identifier: GPL-2.0-or-later
// Whole rounds against a bucket in memory. The claim's node answers at once.
#pragma once

#include <deque>

#include "backup/api/backup_reader.h"
#include "backup/api/protocol.h"
#include "backup/api/target.h"
#include "backup/controller/round.h"
#include "base/search.h"
#include "storage/handler/sync_wire.h"
#include "tests/unit/backup/claim_fixture.h"
#include "tests/unit/backup/fake_s3.h"

namespace coracle::backup {

inline constexpr const char* kClaimSeries = "claims/default/data";

class RoundFixture : public ClaimFixture, RoundListener {
 protected:
  // The bucket as a server or a command opens it.
  struct Opened {
    Opened(RoundFixture& test, std::string cache)
        : queue(test.world.machine().queues().create_interruptible("test")),
          store(open_store(test.target, {test.disk, queue->context(), Wall{}, {}}).value()),
          context{*store, queue->context(), {test.disk, "/data"}, std::move(cache)},
          catalog(context, *test.vault) {}

    const std::unique_ptr<port::InterruptibleQueue> queue;
    const std::unique_ptr<ObjectStore> store;
    const RepositoryContext context;
    Catalog catalog;
  };

  RoundFixture() { use_keys("a"); }

  void use_keys(std::string_view digits) {  // the newest first
    std::string text;
    for (const char digit : digits)
      text += std::string(64, digit) + "\n";
    EXPECT_TRUE(disk.write_file("/key", text, 0600));
    EXPECT_TRUE(vault.emplace(store::Sealing{"/key", {}}, disk, world.machine().random()).load());
    memory = {};
  }

  // One round with one task. It fails if that does.
  Result<Backup> run(const Task& task, Duration later = minutes(1)) {
    s3.now = s3.now + later;
    tasks_ = {task};
    result_ = fail(Code::kInternal, "the task was not run");
    Opened opened(*this, "/data/cache");
    report_of_round = TRY(run_round(opened.context, *vault, options, *this, memory));
    return result_;
  }
  Result<Backup> back_up_claim(Duration later = minutes(1)) {
    return run({Task::Kind::kClaims, {{kClaimSeries, claim_uid, "pv"}}}, later);
  }
  Result<Backup> back_up(std::string state) {
    state_ = std::move(state);
    return run({});
  }

  // These give the content, or the error's message. Without an ID they take the default.
  std::string read_claim(std::string_view id = {}) {
    const Result<> read = read_backup(
        kClaimSeries, id, [this](node::ByteSource& archive) { return unpack(archive); });
    return read ? tree_at("/copy") : read.error().message;
  }
  std::string read_saved_state(std::string_view id = {}) {
    std::string text;
    const Result<> read = read_backup(kStateSeries, id, [&](node::ByteSource& file) -> Result<> {
      text = TRY(node::read_whole(file, SIZE_MAX));
      return {};
    });
    return read ? text : read.error().message;
  }
  void mark_damaged_files() {  // as `coracle backup verify` does
    Opened opened(*this, {});
    EXPECT_TRUE(opened.catalog.load());
    static_cast<void>(BackupReader(opened.catalog, opened.catalog.backups().back()).open());
    opened.catalog.mark_damaged_files();
  }
  std::vector<std::string> ids_of(std::string_view series) {
    Opened opened(*this, {});
    EXPECT_TRUE(opened.catalog.load());
    std::vector<std::string> ids;
    for (const Backup& backup : opened.catalog.series(series))
      ids.push_back(backup.id);
    return ids;
  }
  std::vector<std::string> keys_with(std::string_view part) const {
    std::vector<std::string> keys;
    for (const auto& [key, object] : s3.objects) {
      if (contains(key, part)) keys.push_back(key);
    }
    return keys;
  }
  size_t stored_bytes() const {
    size_t bytes = 0;
    for (const auto& [key, object] : s3.objects)
      bytes += object.bytes.size();
    return bytes;
  }

  FakeS3 s3{world.machine().queues()};
  const Target target{{{"etcd-s3-endpoint", "http://127.0.0.1:9000"},
                       {"etcd-s3-bucket", "b"},
                       {"etcd-s3-access-key", "id"},
                       {"etcd-s3-secret-key", "hidden"}}};
  std::optional<store::Vault> vault;
  RoundOptions options{.cluster = 1, .retention = {2, 0, 0}};
  HousekeepingMemory memory;
  HousekeepingReport report_of_round;
  AcceptedShrinks accepted_shrinks;
  std::string claim_uid = "first";
  std::function<void(Step, std::string&)> on_node_reply;  // It may change the reply.

 private:
  template <class Read>
  Result<> read_backup(std::string_view series, std::string_view id, Read read) {
    Opened opened(*this, {});
    TRY(opened.catalog.load());
    BackupReader reader(opened.catalog, TRY(id.empty() ? opened.catalog.find_default(series)
                                                       : opened.catalog.find(id)));
    return read(*TRY(reader.open()));
  }

  Result<std::string> run_step(Step step, nodeapi::FieldReader& arguments) {
    if (step == Step::kOpen) TRY(open_capture("/data/claims"));
    ClaimUpload& upload = capture->upload(0);
    if (step == Step::kOffer || step == Step::kFetch) arguments.number();
    switch (step) {
      case Step::kOpen:
        return capture->describe_opened();
      case Step::kScan:
        if (arguments.text()[0] == 0) upload.forget_last_backup();
        TRY(capture->scan(writers));
        break;
      case Step::kOffer:
        return upload.offer();
      case Step::kFetch:
        return upload.fetch(arguments.text());
      case Step::kCapture:
        TRY(fix_instant());
        return std::string(8, '\0').append(TRY(upload.finish(writers)).raw());
      case Step::kCommit:
        if (arguments.text()[0] != 0) upload.commit();
    }
    return std::string();
  }
  Result<> send_to_node(const Task&, std::string request) override {
    nodeapi::FieldReader fields(std::string_view(request).substr(16));
    const auto step = static_cast<Step>(fields.number());
    reply_ = run_step(step, fields);
    if (reply_ && on_node_reply) on_node_reply(step, *reply_);
    return {};
  }
  Result<std::optional<std::string>> take_node_reply() override {
    return std::optional('\1' + TRY(std::move(reply_)));
  }
  Result<std::optional<Task>> next_task(bool is_urgent) override {
    return is_urgent ? std::nullopt : std::exchange(tasks_, std::nullopt);
  }
  Result<> report(const TaskResult& result) override {
    result_ = result.backup;
    return {};
  }
  Result<> report_progress(uint64_t) override { return {}; }
  Result<std::string> read_state() override { return std::exchange(state_, {}); }
  Result<std::string> read_revocations() override { return std::string(); }
  Result<AcceptedShrinks> read_accepted_shrinks() override { return accepted_shrinks; }
  Result<> report_catalog(Catalog&) override { return {}; }
  Result<bool> has_unfinished_backup() override { return !result_; }

  std::optional<Task> tasks_;
  std::string state_;
  Result<std::string> reply_ = std::string();
  Result<Backup> result_ = Backup();
};

}  // namespace coracle::backup
