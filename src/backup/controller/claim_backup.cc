// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/claim_backup.h"

#include "archive/ancestors.h"
#include "backup/api/claim_settings.h"
#include "backup/api/mounts.h"
#include "storage/handler/sync_wire.h"

namespace coracle::backup {
namespace {

constexpr size_t kOfferEntryBytes = 1 + sizeof(Id);
constexpr size_t kEncodedMemoryBytes = kChunkBytesMax + 1024;
constexpr uint64_t kCheapAttemptBytes = 4 * 1024 * 1024;

Error invalid_reply() {
  return fail(Code::kInternal, "the node has sent an invalid reply");
}

// The blobs that one offer has asked for. The node prepares each part while the last is uploaded.
class FetchedBlobs final : public node::ByteSource {
 public:
  FetchedBlobs(NodeClient& node, std::string arguments)
      : node_(node),
        arguments_(std::move(arguments)) {}

  Result<> start() { return node_.begin(Step::kFetch, arguments_); }

  // Empty: the end.
  Result<std::string_view> take(size_t bytes_max) {
    if (rest_.empty() && !has_ended_) {
      rest_ = part_ = TRY(node_.finish());
      has_ended_ = rest_.empty();
      if (!has_ended_) TRY(start());
    }
    const std::string_view taken = rest_.substr(0, bytes_max);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  Result<size_t> read(char* out, size_t bytes) override {
    return TRY(take(bytes)).copy(out, bytes);
  }

 private:
  NodeClient& node_;
  const std::string arguments_;
  std::string part_;
  std::string_view rest_;
  bool has_ended_ = false;
};

class ClaimBackup {
 public:
  ClaimBackup(const Task& task, SnapshotWriter& writer, RoundHost& host, Interlude& interlude)
      : task_(task),
        writer_(writer),
        host_(host),
        interlude_(interlude),
        context_(writer.repository().context()),
        node_(task, host, context_.job, interlude),
        claims_(task.claims.size()) {}

  std::vector<TaskResult> run();

 private:
  struct Claim {
    Id last_tree;
    uint8_t mount_depth = 0;
    std::optional<SnapshotWriter::Totals> last_totals;
    Id tree;
    uint64_t uploaded_bytes = 0;
  };

  Result<> upload_instant();
  Result<> scan();
  Result<> transfer_all();
  Result<> transfer(size_t volume);
  Result<> receive(std::string_view offer, FetchedBlobs& stream);
  Result<> check_content(const PackedBlob& blob, size_t plain_bytes);

  const Task& task_;
  SnapshotWriter& writer_;
  RoundHost& host_;
  Interlude& interlude_;
  const RepositoryContext& context_;
  NodeClient node_;
  std::vector<Claim> claims_;
  node::ScratchFile encoded_{context_.scratch, kEncodedMemoryBytes};
  Wall time_;
  Duration frozen_for_;
  bool has_paused_pods_ = false;
};

Result<> ClaimBackup::scan() {
  std::string arguments;
  put_u64(arguments, static_cast<uint64_t>(task_.freeze_limit.value_or(kDefaultFreezeLimit).ms()));
  for (const TaskClaim& claim : task_.claims)
    put_text(arguments, claim.volume);
  const std::string trees = TRY(node_.call(Step::kOpen, arguments));
  if (trees.size() != claims_.size() * (sizeof(Id) + 1)) return invalid_reply();
  TRY(writer_.blobs().flush());
  std::string flags;
  for (Claim& claim : claims_) {
    const std::string_view opened = std::string_view(trees).substr(flags.size() * (sizeof(Id) + 1));
    claim.last_tree = Id::from_raw(opened);
    claim.mount_depth = static_cast<uint8_t>(opened[sizeof(Id)]);
    if (claim.last_tree) claim.last_totals = TRY(writer_.check_tree(claim.last_tree));
    flags += claim.last_totals ? '\1' : '\0';
  }
  arguments.clear();
  put_text(arguments, flags);
  TRY(node_.call(Step::kScan, arguments));
  return {};
}

// Other claims will rely on this blob by its ID, so another node's word for that is not enough.
Result<> ClaimBackup::check_content(const PackedBlob& blob, size_t plain_bytes) {
  if (task_.is_own_node) return {};
  Id found;
  if (blob.plain_bytes == 0) {
    found = TRY(id_of(encoded_));
  } else if (plain_bytes <= kChunkBytesMax && encoded_.size() <= kEncodedMemoryBytes) {
    const std::string frames = TRY(encoded_.read_text(0, static_cast<size_t>(encoded_.size())));
    const Result<std::string_view> plain =
        writer_.repository().zstd().decompress(frames, plain_bytes);
    if (plain) found = Id::of(*plain);
  } else {
    node::ScratchReader frames(encoded_);
    node::DecompressedSource plain(frames);
    node::HashedSource hashed(plain);
    TRY(hashed.skip(plain_bytes));
    if (char more = 0; TRY(hashed.read(&more, 1)) == 0)
      found = Id::parse(hashed.digest().substr(sizeof "sha256")).value_or(Id());
  }
  return found == blob.id ? Result<>()
                          : fail(Code::kCorrupt, "the node has sent data with a wrong checksum");
}

Result<> ClaimBackup::receive(std::string_view offer, FetchedBlobs& stream) {
  char header[kBlobHeaderBytes];
  while (TRY(stream.read(header, 1)) > 0) {
    TRY(node::read_all(stream, header + 1, sizeof header - 1));
    const uint32_t index = get_u32(header);
    const uint32_t plain_bytes = get_u32(header + 4);
    const uint32_t compressed_bytes = get_u32(header + 8);
    if (index >= offer.size() / kOfferEntryBytes || plain_bytes == 0 ||
        std::max(plain_bytes, compressed_bytes) > INT32_MAX)
      return invalid_reply();
    const std::string_view entry = offer.substr(index * kOfferEntryBytes);
    const PackedBlob blob{.id = Id::from_raw(entry.substr(1)),
                          .type = entry[0] == 0 ? BlobType::kData : BlobType::kTree,
                          .plain_bytes = compressed_bytes > 0 ? plain_bytes : 0};
    if (blob.type == BlobType::kData && std::max(plain_bytes, compressed_bytes) > kChunkBytesMax)
      return invalid_reply();
    TRY(encoded_.truncate(0));
    for (size_t left = compressed_bytes > 0 ? compressed_bytes : plain_bytes; left > 0;) {
      const std::string_view piece = TRY(stream.take(left));
      if (piece.empty()) return invalid_reply();
      TRY(encoded_.append(piece));
      left -= piece.size();
    }
    if (TRY(writer_.blobs().has(blob.type, blob.id))) continue;
    TRY(check_content(blob, plain_bytes));
    const uint64_t uploaded = writer_.blobs().uploaded_bytes();
    TRY(writer_.blobs().add_encoded(blob, encoded_));
    if (uploaded == writer_.blobs().uploaded_bytes()) continue;
    TRY(host_.report_progress(writer_.blobs().uploaded_bytes()));
    TRY(interlude_.run_urgent_tasks());
  }
  return {};
}

Result<> ClaimBackup::transfer(size_t volume) {
  std::string number;
  put_u64(number, volume);
  for (std::string offer; !(offer = TRY(node_.call(Step::kOffer, number))).empty();) {
    if (offer.size() % kOfferEntryBytes != 0) return invalid_reply();
    std::string wanted;
    for (std::string_view rest = offer; !rest.empty(); rest.remove_prefix(kOfferEntryBytes)) {
      const BlobType type = rest[0] == 0 ? BlobType::kData : BlobType::kTree;
      wanted += TRY(writer_.blobs().has(type, Id::from_raw(rest.substr(1)))) ? '\0' : '\1';
    }
    std::string arguments = number;
    put_text(arguments, wanted);
    FetchedBlobs stream(node_, std::move(arguments));
    TRY(stream.start());
    TRY(receive(offer, stream));
  }
  return {};
}

Result<> ClaimBackup::transfer_all() {
  for (size_t volume = 0; volume < claims_.size(); ++volume) {
    const uint64_t before = writer_.blobs().added_bytes();
    const Result<> sent = transfer(volume);
    claims_[volume].uploaded_bytes += writer_.blobs().added_bytes() - before;
    TRY(sent);
  }
  return {};
}

Result<> ClaimBackup::upload_instant() {
  const std::string place = context_.store.url_of({});
  for (const TaskClaim& claim : task_.claims) {
    if (task_.is_own_node && place.starts_with('/'))
      TRY(node::check_repository_is_outside(context_.scratch.disk, place, claim.directory));
  }
  TRY(scan());
  TRY(transfer_all());
  time_ = unix_time(context_.store.now().seconds());
  has_paused_pods_ = true;
  const std::string reply = TRY(node_.call(Step::kCapture, {}));
  if (reply.size() != 8 + claims_.size() * sizeof(Id)) return invalid_reply();
  frozen_for_ = milliseconds(get_u32(reply.data()));
  for (size_t volume = 0; volume < claims_.size(); ++volume)
    claims_[volume].tree = Id::from_raw(std::string_view(reply).substr(8 + volume * sizeof(Id)));
  return transfer_all();
}

// What a failed attempt has uploaded is indexed too, so that the next one continues from there.
std::vector<TaskResult> ClaimBackup::run() {
  const Result<> uploaded = upload_instant();
  if (!uploaded) static_cast<void>(writer_.blobs().flush());
  std::vector<TaskResult> results;
  std::string flags;
  for (size_t i = 0; i < claims_.size(); ++i) {
    const Claim& claim = claims_[i];
    const TaskClaim& named = task_.claims[i];
    Result<Backup> backup =
        uploaded ? writer_.write({named.series, named.uid, claim.tree, time_,
                                  claim.tree == claim.last_tree ? claim.last_totals : std::nullopt,
                                  claim.mount_depth})
                 : uploaded.error();
    flags += backup ? '\1' : '\0';
    const bool was_costly = !backup && !is_transient(backup.error()) &&
                            (has_paused_pods_ || claim.uploaded_bytes > kCheapAttemptBytes);
    results.push_back(
        {named.series, std::move(backup), {}, claim.uploaded_bytes, frozen_for_, was_costly});
  }
  std::string arguments;
  put_text(arguments, flags);
  node_.commit(arguments);
  return results;
}

}  // namespace

std::vector<TaskResult> back_up_claims(const Task& task,
                                       SnapshotWriter& writer,
                                       RoundHost& host,
                                       Interlude& interlude) {
  return ClaimBackup(task, writer, host, interlude).run();
}

}  // namespace coracle::backup
