// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/receive_job.h"

#include <algorithm>

#include "archive/ancestors.h"
#include "archive/layer.h"
#include "base/backoff.h"
#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "base/search.h"
#include "node/disk/mount_table.h"
#include "port/may_exist.h"
#include "storage/handler/kept_copy.h"
#include "storage/handler/mirror.h"
#include "storage/handler/staging.h"

namespace coracle::nodeapi {
namespace {

constexpr Duration kSourceRetry = milliseconds(200);
constexpr Duration kUploadSilenceMax = minutes(10);
// Live passes are repeated until one is this short, because the last one takes about as long.
constexpr Duration kShortPass = seconds(2);
constexpr size_t kLivePassesMax = 3;
constexpr uint32_t kUploadRootBytesMax = 4096;

struct JobLink {
  port::Job& job;
  port::JobContext& context;
  ReceiveListener& listener;
};

Error step_cancelled() {
  return fail(Code::kUnavailable, "cancelled");
}

// The archive of an import. It arrives in frames behind their 32-bit length, and an empty frame
// says that the command has read its input to the end without an error.
class UploadSource final : public node::ByteSource {
 public:
  explicit UploadSource(const JobLink& link) : link_(link) {}

  Result<size_t> read(char* out, size_t bytes) override {
    while (frame_left_ == 0 && !has_ended_) {
      const uint32_t length = get_u32(TRY(receive_exactly(4)).data());
      const uint32_t size = length & ~api::kUploadRootFrame;
      if (size == length)
        has_ended_ = (frame_left_ = size) == 0;
      else
        root_ = TRY(receive_exactly(std::min(size, kUploadRootBytesMax)));
    }
    if (has_ended_) return size_t{0};
    Result<size_t> got = receive(out, std::min(bytes, frame_left_));
    if (got) frame_left_ -= *got;
    return got;
  }

  const std::string& root() const { return root_; }  // api::kUploadRootFrame

 private:
  Result<std::string> receive_exactly(size_t bytes) {
    std::string text(bytes, '\0');
    for (size_t got = 0; got < bytes;)
      got += TRY(receive(text.data() + got, bytes - got));
    return text;
  }
  Result<size_t> receive(char* out, size_t bytes) {
    Backoff pause(milliseconds(1), milliseconds(200));
    for (Duration waited; used_ == buffer_.size(); waited = waited + pause.next()) {
      if (waited > kUploadSilenceMax)
        return fail(Code::kTimeout, "no data have arrived for 10 minutes");
      TRY(link_.context.wait(pause.delay()));
      Result<std::string> taken = step_cancelled();
      link_.job.call_on_loop([&] { taken = link_.listener.take_uploaded(); });
      buffer_ = TRY(std::move(taken));
      used_ = 0;
    }
    const size_t count = buffer_.copy(out, bytes, used_);
    used_ += count;
    return count;
  }

  const JobLink link_;
  std::string root_;
  std::string buffer_;
  size_t used_ = 0;
  size_t frame_left_ = 0;
  bool has_ended_ = false;
};

// The source of a move. It answers 409 until it has seen the same version of the volume and, for
// the last pass, until the claim's Pods have ended.
class SourceClient final : public SyncPeer, http::TlsPolicy {
 public:
  SourceClient(const JobLink& link, const ReceiveStep& step)
      : link_(link),
        step_(step),
        client_(link.context, {}, *this, {}) {}

  Result<std::string> ask(std::string_view request, std::string_view body) override {
    http::ClientRequest message;
    message.method = "POST";
    message.url.host = step_.source.host;
    message.url.port = step_.source.port;
    message.url.target = join({api::kVolumesPath, step_.volume, "/", request,
                               "?version=", std::to_string(step_.version),
                               "&phase=", api::phase_name(step_.transfer.phase)});
    message.body = body;
    while (true) {
      Result<std::string> answer = exchange(message).with("node " + step_.transfer.from);
      const auto report = [&] {
        link_.listener.on_received(answer ? answer->size() : 0,
                                   answer ? std::string_view() : answer.error().message);
      };
      if (!link_.job.call_on_loop(report)) return step_cancelled();
      if (answer || answer.error().code != Code::kConflict) return answer;
      TRY(link_.context.wait(kSourceRetry));
    }
  }

 private:
  Result<http::TlsClientOptions> tls_options(const http::Url&) override { return step_.tls; }
  Result<std::string> exchange(const http::ClientRequest& message) {
    const int status = TRY(client_.send(message)).status;
    Result<std::string> body = client_.read_whole(kSyncResponseBytesMax);
    if (!body || status == 200) return body;
    json::Tree tree;
    const Result<json::Node> refusal = tree.parse(*body);
    const Code code = status == 409                    ? Code::kConflict
                      : status == 429 || status == 503 ? Code::kUnavailable
                                                       : Code::kInternal;
    return fail(code, std::string(refusal ? (*refusal)["message"].string() : *body));
  }

  const JobLink link_;
  const ReceiveStep& step_;
  http::BlockingClient client_;
};

class ReceiveJob final : public port::Job {
 public:
  ReceiveJob(const node::KeptStore& store,
             port::JobContext& context,
             std::unique_ptr<const ReceiveStep> step,
             ReceiveListener& listener)
      : Job(port::IfCancelled::kSkip),
        store_(store),
        disk_(store.disk()),
        link_{*this, context, listener},
        step_(std::move(step)) {}

 private:
  void run() override {
    outcome_ = run_phase();
    if (!outcome_ && step_->is_replicated && has_reason(outcome_.error(), kNoSpaceLeft))
      outcome_.error().message =
          "the claim has no room for the archive beside its present files; grow it, or delete "
          "those first";
  }
  void done() override { link_.listener.on_step_done(outcome_); }
  Result<> run_phase();
  Result<> check_claim_can_be_replaced();
  Result<> install();
  Result<> keep_replaced_data();
  Result<> stage_import();
  Result<> copy_live();
  Result<> copy_final();
  Result<> mirror(SyncPeer& source, MirrorPass pass, bool has_earlier_pass);
  node::SpaceGuard space_guard() {
    const std::string& directory = staging_->home();
    if (step_->is_replicated) return node::SpaceGuard::without_reserve(disk_, directory);
    return {disk_, directory,
            node::space_reserve(disk_, {.directory = directory,
                                        .eviction = step_->eviction,
                                        .spare = std::make_shared<node::KeptStore>(store_)})};
  }

  const node::KeptStore store_;
  port::Disk& disk_;
  const JobLink link_;
  const std::unique_ptr<const ReceiveStep> step_;
  std::unique_ptr<Staging> staging_;
  Result<> outcome_;
};

Result<> ReceiveJob::run_phase() {
  const api::VolumeTransfer& transfer = step_->transfer;
  const InstallMethod method =
      step_->is_in_place ? InstallMethod::kInPlace : TRY(install_method(disk_, step_->path));
  staging_ = std::make_unique<Staging>(disk_, step_->path, transfer.id, method);
  if (transfer.phase == api::TransferPhase::kInstalling) return install();
  TRY(keep_replaced_data());  // of an installation that another transfer has interrupted
  if (transfer.phase == api::TransferPhase::kNone) {
    if (step_->removes_claim && method == InstallMethod::kRename)
      TRY(staging_->set_moved_claim_aside());
    return staging_->remove();
  }
  TRY(check_claim_can_be_replaced());
  const bool is_copying = transfer.phase == api::TransferPhase::kCopying;
  if (transfer.kind == api::TransferKind::kMove) return is_copying ? copy_live() : copy_final();
  // On another node than the claim's, a directory is a copy that an earlier transfer has left.
  if (transfer.kind == api::TransferKind::kImport && transfer.from == transfer.to)
    TRY(staging_->check_claim_is_empty());
  return is_copying ? stage_import() : staging_->check_sealed();
}

Result<> ReceiveJob::check_claim_can_be_replaced() {
  const std::string& path = step_->path;
  if (!port::may_exist(disk_, path)) {
    if (!step_->needs_directory) return {};
    return fail(Code::kNotFound,
                path + ": no such directory; mount its disk. On a new disk, create it");
  }
  if (TRY(disk_.stat(path)).type != port::FileType::kDirectory)
    return fail(Code::kBadRequest, path + " is no directory");
  if (!step_->replaced.share.source.empty()) return {};
  // The claim may hold a link on the way to the data directory, or be a link to it.
  if ((store_.data_directory() + "/").starts_with(path.ends_with('/') ? path : path + "/") ||
      TRY(node::is_inside(disk_, store_.data_directory(), path)))
    return fail(Code::kBadRequest, path + " holds the node's data directory");
  TRY(node::check_own_repository_is_outside(disk_, store_.data_directory(), path));
  return node::check_no_mount_below(disk_, path);
}

// A state that was restored from a backup may repeat this phase long after it has ended. The owner
// file tells that, and it is written before the phase ends, so that the data never seem older.
Result<> ReceiveJob::install() {
  const std::string owner_file = node::owner_file(store_.data_directory(), step_->volume);
  if (!staging_->check_sealed() && disk_.stat(step_->path)) {
    const std::optional<node::DirectoryOwner> owner = node::read_owner_file(disk_, owner_file);
    if (owner && contains(owner->history, step_->transfer.id)) return {};
  }
  TRY(staging_->install());
  TRY(forget_taken_source(store_, step_->transfer.source));
  TRY(keep_replaced_data());
  if (step_->needs_directory || step_->is_replicated) return {};
  TRY(disk_.make_directories(node::owner_file(store_.data_directory(), "")));
  return disk_.replace_file(owner_file, step_->replaced.owner.text(), 0600);
}

// The size of a replicated claim is for its own files, so the node keeps those that were replaced.
Result<> ReceiveJob::keep_replaced_data() {
  if (!staging_->has_replaced_data()) return {};
  node::KeptRecord record = step_->replaced;
  record.home = staging_->home();
  if (!step_->is_replicated) return store_.keep(staging_->replaced(), record);
  const Result<> kept =
      keep_as_copy(store_, join({record.home, "/", staging_->replaced()}), record, step_->eviction);
  if (!kept)
    LOG(kWarn, "nodeapi: cannot keep the replaced data of a replicated claim",
        kv("volume", step_->volume), kv("error", kept.error().message));
  return TRY(disk_.tree(record.home))->remove(staging_->replaced());
}

Result<> ReceiveJob::stage_import() {
  TRY(staging_->remove());
  TRY(staging_->prepare());
  node::SpaceGuard space = space_guard();
  if (!step_->transfer.source.empty())
    return stage_kept_data(store_, step_->transfer.source,
                           {*staging_, step_->replaced.share, space});
  TRY(staging_->inherit_root());
  const std::unique_ptr<port::Tree> tree = TRY(staging_->open_copy());
  UploadSource archive(link_);
  TRY(node::unpack_volume(archive, *tree, space));
  if (!archive.root().empty()) TRY(staging_->unwrap(archive.root()));
  return staging_->seal();
}

Result<> ReceiveJob::copy_live() {
  TRY(staging_->prepare());
  SourceClient source(link_, *step_);
  for (size_t pass = 0; pass < kLivePassesMax; ++pass) {
    const Mono began = link_.context.now();
    TRY(mirror(source, MirrorPass::kLive, pass > 0));
    TRY(disk_.sync_file_system(staging_->directory()));
    if (link_.context.now() - began < kShortPass) break;
  }
  return {};
}

Result<> ReceiveJob::copy_final() {
  SourceClient source(link_, *step_);
  for (const MirrorPass pass : {MirrorPass::kFinal, MirrorPass::kVerify})
    TRY(mirror(source, pass, true));
  return staging_->seal();
}

Result<> ReceiveJob::mirror(SyncPeer& source, MirrorPass pass, bool has_earlier_pass) {
  const std::unique_ptr<port::Tree> tree = TRY(staging_->open_copy());
  VerifiedFiles verified;
  TRY(verified.open(disk_, staging_->directory() + "/verified", has_earlier_pass));
  node::SpaceGuard space = space_guard();
  return mirror_claim(source, {*tree, verified, space}, pass);
}

}  // namespace

std::unique_ptr<port::Job> make_receive_job(const node::KeptStore& store,
                                            port::JobContext& context,
                                            std::unique_ptr<const ReceiveStep> step,
                                            ReceiveListener& listener) {
  return std::make_unique<ReceiveJob>(store, context, std::move(step), listener);
}

}  // namespace coracle::nodeapi
