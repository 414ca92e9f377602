// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/state_source.h"

#include "cluster/key_set.h"
#include "store/backup/backup.h"

namespace coracle::backup {
namespace {

// The database's write-ahead log grows for as long as an old state is held.
constexpr Duration kStateUploadTimeMax = minutes(120);

}  // namespace

// The keys are read on the queue that saves them, so the backup has all files of one moment.
StateSource::StateSource(const ServerContext& context)
    : context_(context),
      deadline_(context.host.clock().now() + kStateUploadTimeMax) {
  const auto read = [&disk = context.host.disk(), config = context.config] {
    return cluster::read_cluster_files(disk, config);
  };
  const auto done = [this](Result<cluster::ClusterFiles> files) {
    opened_ = open(std::move(files));
  };
  context.host.queue(port::QueueName::kNodeState)
      .submit(reading_, port::make_job(port::IfCancelled::kSkip, read, done));
}

Result<> StateSource::open(Result<cluster::ClusterFiles> files) {
  if (!files) return std::move(files).error();
  // Backups with a damaged key file must not replace the good ones.
  TRY(cluster::check_key_files(files->pki, context_.host.random()));
  files->sealing_secret = context_.vault.sealing().secret;
  auto rows = TRY(context_.store.backup());
  backup_ = store::with_attachment(std::move(rows), encode(*files), context_.vault);
  return {};
}

Result<bool> StateSource::next(std::string& piece) {
  if (!opened_) return opened_.error();
  if (context_.host.clock().now() > deadline_)
    return fail(Code::kTimeout, "the link is too slow: the upload has taken two hours");
  return backup_ ? backup_->next(piece) : true;
}

}  // namespace coracle::backup
