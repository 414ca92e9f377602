// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/offsite/state_catalog.h"

#include <utility>

#include "cluster/cluster_files.h"
#include "cluster/key_set.h"
#include "cluster/offsite/backup_name.h"
#include "store/backup/backup.h"

namespace coracle::cluster {

namespace {

// The database's write-ahead log grows for as long as an old state is held.
constexpr Duration kStateUploadTimeMax = minutes(120);

class StateSource final : public BackupSource {
 public:
  // The keys are read on the queue that saves them, so the backup has all files of one moment.
  explicit StateSource(const OffsiteContext& context)
      : context_(context),
        deadline_(context.host.clock().now() + kStateUploadTimeMax) {
    const auto read = [&disk = context.host.disk(), config = context.config] {
      return read_cluster_files(disk, config);
    };
    const auto done = [this](Result<ClusterFiles> files) { opened_ = open(std::move(files)); };
    context.host.queue(port::QueueName::kNodeState)
        .submit(reading_, port::make_job(port::IfCancelled::kSkip, read, done));
  }

  Result<bool> next(std::string& chunk) override {
    if (!opened_) return opened_.error();
    if (context_.host.clock().now() > deadline_)
      return fail(Code::kTimeout, "the link is too slow: the upload has taken two hours");
    return backup_ ? backup_->next(chunk) : true;
  }

 private:
  Result<> open(Result<ClusterFiles> files) {
    if (!files) return std::move(files).error();
    // Backups with a damaged key file must not replace the good ones.
    TRY(check_key_files(files->pki, context_.host.random()));
    files->sealing_secret = context_.vault.sealing().secret;
    auto rows = TRY(context_.store.backup());
    backup_ = store::with_attachment(std::move(rows), encode(*files), context_.vault);
    return {};
  }

  const OffsiteContext& context_;
  const Mono deadline_;
  Result<> opened_;
  std::unique_ptr<store::SnapshotSource> backup_;
  port::JobHandle reading_;
};

}  // namespace

std::vector<BackupItem> StateCatalog::items() {
  return {{std::string(kStateSeries)}};
}

Result<std::unique_ptr<BackupSource>> StateCatalog::open(const BackupItem&) {
  return std::unique_ptr<BackupSource>(std::make_unique<StateSource>(context_));
}

}  // namespace coracle::cluster
