// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/node/bundle_sharing.h"

#include "base/bytes.h"
#include "base/log.h"

namespace coracle::node {
namespace {

constexpr const char* kBundleLayer = "bundle";
constexpr size_t kBundleOfferBytesMax = 4096;
constexpr Duration kBundleOfferPoll = seconds(1);
constexpr Duration kBundleStallMax = minutes(5);

class BundleSource final : public ByteSource {
 public:
  BundleSource(std::unique_ptr<port::File> file,
               uint64_t offset,
               std::shared_ptr<const void> in_use)
      : file_(std::move(file)),
        offset_(offset),
        in_use_(std::move(in_use)) {}

  Result<size_t> read(char* out, size_t bytes) override {
    Result<size_t> got = file_->read_at(offset_, out, bytes);
    if (got) offset_ += *got;
    return got;
  }

 private:
  std::unique_ptr<port::File> file_;
  uint64_t offset_;
  std::shared_ptr<const void> in_use_;
};

Result<ImageOffer> request_bundle_offer(PeerClient& client, const ImagePeer& peer) {
  TRY(client.get(peer, kBundleOfferRequest, {}));
  return parse_offer(TRY(read_whole(client, kBundleOfferBytesMax)));
}

void ask_for_bundle(PeerClient& client, KnownPeer& known, Mono now) {
  Result<ImageOffer> offer = request_bundle_offer(client, known.peer);
  if (!offer) {
    known.has_failed = offer.error().code != Code::kNotFound;  // Its order may come later.
    known.offer.role = PullRole::kNone;
    return;
  }
  if (offer->role != known.offer.role || offer->bytes_done > known.offer.bytes_done)
    known.progressed_at = now;
  known.is_stuck = now - known.progressed_at > kBundleStallMax;
  known.offer = std::move(*offer);
}

Result<> copy_bundle(PeerClient& client, const KnownPeer& known, BundleFile& file) {
  const uint64_t offset = TRY(file.reserve(known.offer.image_bytes));
  TRY(client.get(known.peer, kBundleRequest, join({"&offset=", std::to_string(offset)})));
  return file.complete(client);
}

}  // namespace

std::unique_ptr<ByteSource> SharedBundle::open(port::Disk& disk, uint64_t offset) {
  const Result<port::FileStat> stat = disk.stat(path);
  Result<std::unique_ptr<port::File>> file = disk.open(path, port::OpenMode::kRead);
  if (!stat || !file) return nullptr;
  offer.layers.emplace_back(kBundleLayer);
  offer.is_loaded = true;
  offer.image_bytes = stat->size;
  return std::make_unique<BundleSource>(std::move(*file), std::min(offset, stat->size), in_use);
}

Result<bool> fetch_bundle_from_peers(BundleFile& file,
                                     PeerAccess& access,
                                     Callback<PullRole> on_role) {
  port::JobContext& worker = file.context().worker;
  std::vector<KnownPeer> peers;
  for (ImagePeer& peer : access.peers) {
    if (peer.is_neighbour) peers.push_back({std::move(peer)});
  }
  PeerClient client(worker, std::move(access.tls), std::string(file.digest()));
  PullElection election(access.own_name);
  const LayerIdentity layer{{}, kBundleLayer, {}};
  for (bool is_first = true;; is_first = false) {
    const PullStep step = election.next_step(peers, layer, 0);
    on_role(election.role());
    if (step.type == PullStep::Type::kFromRegistry) return false;
    if (step.type == PullStep::Type::kFromPeer) {
      const Result<> copied = copy_bundle(client, peers[step.peer], file);
      if (copied) return true;
      LOG(kInfo, "node: cannot copy the update bundle", kv("peer", peers[step.peer].peer.name),
          kv("error", copied.error().message));
      peers[step.peer].has_failed = true;
      continue;
    }
    if (!is_first) TRY(worker.wait(kBundleOfferPoll));
    for (KnownPeer& known : peers) {
      if (known.has_failed || (step.type == PullStep::Type::kAskOne && &known != &peers[step.peer]))
        continue;
      ask_for_bundle(client, known, worker.now());
      // One source is enough, and a site may have hundreds of nodes.
      if (!known.offered_name(layer).empty() ||
          (known.offer.role == PullRole::kLeader && !known.is_stuck))
        break;
    }
  }
}

}  // namespace coracle::node
