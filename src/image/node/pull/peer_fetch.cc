// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/pull/peer_fetch.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "base/sort.h"
#include "image/api/image.h"
#include "image/api/string_list.h"
#include "image/node/registry/response_body.h"

namespace coracle::node {
namespace {

constexpr size_t kPeersAskedMax = 32;
constexpr Duration kAskAllMax = seconds(12);  // then the remaining peers are left out
constexpr Duration kPeerStuckAfter = minutes(2);
constexpr Duration kPollStep = milliseconds(50);
constexpr Duration kPollMax = seconds(1);
constexpr size_t kOfferBytesMax = 256 * 1024;

// Reports the progress of a layer, whose stream is longer than its blob.
class ProgressSource final : public ByteSource {
 public:
  ProgressSource(ByteSource& from, port::JobContext& worker, uint64_t start, uint64_t end)
      : from_(from),
        worker_(worker),
        done_(start),
        end_(end) {}
  Result<size_t> read(char* out, size_t bytes) override {
    const size_t got = TRY(from_.read(out, bytes));
    done_ = std::min(done_ + got / 2, end_);
    worker_.set_progress(done_);
    return got;
  }

 private:
  ByteSource& from_;
  port::JobContext& worker_;
  uint64_t done_;
  uint64_t end_;
};

}  // namespace

// On a large site all nodes ask the same peers about an image, each in an order of its own.
PeerFetch::PeerFetch(port::Disk& disk,
                     port::JobContext& worker,
                     const FetchSettings& settings,
                     const std::string& reference,
                     PeerAccess access)
    : disk_(disk),
      worker_(worker),
      paths_(settings.paths),
      platform_(settings.platform),
      reference_(reference),
      space_(disk, settings.paths.root, settings.reserve),
      client_(worker, std::move(access.tls), reference),
      election_(access.own_name) {
  const auto order_by = [&](const std::string& seed) {
    sort(access.peers, [&](const ImagePeer& a, const ImagePeer& b) {
      if (a.is_neighbour != b.is_neighbour) return a.is_neighbour;
      return crc32c(a.name + seed) * 2654435761u < crc32c(b.name + seed) * 2654435761u;
    });
  };
  order_by(reference);
  const auto may_offer = [&](const ImagePeer& peer) { return peer.tags.may_offer(reference); };
  if (access.peers.size() > kPeersAskedMax)
    std::stable_partition(access.peers.begin(), access.peers.end(), may_offer);
  access.peers.resize(std::min(access.peers.size(), kPeersAskedMax));
  order_by(access.own_name);
  for (ImagePeer& peer : access.peers)
    peers_.push_back({std::move(peer)});
}

PullStep PeerFetch::next_step(const ResolvedImage& image, size_t index) {
  return election_.next_step(peers_, image.layers[index], index);
}

std::optional<ResolvedImage> PeerFetch::resolve(const std::vector<std::string>& grant_keys,
                                                const api::SigningKeys& signers) {
  asks_remote_nodes_ = true;
  ask_all({});
  for (const bool loaded : {true, false}) {
    for (const KnownPeer& known : peers_) {
      if (known.has_failed || known.offer.is_loaded != loaded) continue;
      std::vector<std::string> keys = loaded ? std::vector{std::string(kAnyPod)} : grant_keys;
      std::erase_if(keys, [&](const std::string& key) {
        return !loaded && !has_string(known.offer.grant_keys, key);
      });
      if (keys.empty()) continue;
      if (!known.peer.tags.may_offer(reference_)) {
        LOG(kWarn,
            "node: an agent has this tag, but only a server's image or one from `coracle image "
            "load --node` is used",
            kv("image", reference_), kv("node", known.peer.name));
        continue;
      }
      Result<ResolvedImage> image = request_config(known, keys);
      if (image && !signers.empty()) image = request_signatures(known, std::move(*image), signers);
      if (image) return std::move(*image);
      LOG(kWarn, "node: cannot use the image of another node", kv("image", reference_),
          kv("node", known.peer.name), kv("error", image.error().message));
    }
  }
  return std::nullopt;
}

std::optional<std::string> PeerFetch::take_step(PullStep step,
                                                const ResolvedImage& image,
                                                const std::vector<std::string>& lower) {
  if (step.type == PullStep::Type::kFromPeer) {
    waits_ = 0;
    Result<std::string> name = request_layer(peers_[step.peer], image, lower);
    if (name) return std::move(*name);
    if (worker_.check_cancelled())
      LOG(kWarn, "node: cannot get a layer from another node", kv("image", reference_),
          kv("node", peers_[step.peer].peer.name), kv("error", name.error().message));
    drop(peers_[step.peer], name.error());
    for (KnownPeer& known : peers_)
      known.has_failed = known.has_failed || space_.has_refused();
    return std::nullopt;
  }
  if (!worker_.wait(std::min(kPollStep * static_cast<int64_t>(waits_++), kPollMax)))
    return std::nullopt;
  if (step.type == PullStep::Type::kAskOne)
    ask(peers_[step.peer], image.id);
  else
    ask_all(image.id);
  return std::nullopt;
}

void PeerFetch::ask_all(const std::string& id) {
  const Mono until = worker_.now() + kAskAllMax;
  for (KnownPeer& known : peers_) {
    if (known.has_failed || !(known.peer.is_neighbour || asks_remote_nodes_)) continue;
    if (worker_.now() < until)
      ask(known, id);
    else
      known.has_failed = true;
  }
}

void PeerFetch::ask(KnownPeer& known, const std::string& id) {
  Result<ImageOffer> offer = request_offer(known, id);
  if (!offer) {
    LOG(kDebug, "node: another node does not answer about an image", kv("node", known.peer.name),
        kv("error", offer.error().message));
    known.has_failed = true;
    return;
  }
  if (known.offer.role == PullRole::kNone || offer->bytes_done > known.offer.bytes_done ||
      offer->layers_done > known.offer.layers_done)
    known.progressed_at = worker_.now();
  known.is_stuck = known.is_stuck || worker_.now() - known.progressed_at > kPeerStuckAfter;
  known.offer = std::move(*offer);
}

Result<ImageOffer> PeerFetch::request_offer(const KnownPeer& known, const std::string& id) {
  const Result<> asked = client_.get(known.peer, kOfferRequest, "&id=" + id);
  if (!asked && asked.error().code == Code::kNotFound) return ImageOffer();
  if (!asked) return asked.error();
  const std::string text = TRY(read_document(client_, worker_, kOfferBytesMax));
  return parse_offer(text);
}

Result<ResolvedImage> PeerFetch::request_config(const KnownPeer& known,
                                                const std::vector<std::string>& grant_keys) {
  TRY(client_.get(known.peer, kConfigRequest, {}));
  ResolvedImage image;
  image.config = TRY(read_document(client_, worker_, kImageMetaBytesMax));
  image.id = digest_of(image.config);
  if (!known.offer.is_loaded && image.id != known.offer.pulled_id)
    return fail(Code::kConflict, "its tag has moved meanwhile");
  if (!known.peer.tags.vouches_for(reference_, image.id))
    return fail(Code::kForbidden, "it is not the image that an administrator has loaded there");
  const RootFileSystem root = TRY(parse_root_file_system(image.config));
  // What a node of the same platform has accepted suits this one, whatever the config says.
  if (known.offer.platform != platform_.text() && !config_platform_rank(platform_, root.platform))
    return wrong_platform(platform_, root.platform.text());
  if (root.diff_ids.size() > kImageLayersMax) return layer_count_mismatch();
  image.layers = layer_identities(root.diff_ids);
  image.grant_keys = grant_keys;
  // Only the sum of the sizes is known.
  const uint64_t bytes = std::min(known.offer.image_bytes, uint64_t{1} << 40);
  for (const std::string& diff_id : root.diff_ids)
    image.blobs.push_back({diff_id, bytes / root.diff_ids.size(), {}, {}});
  return image;
}

Result<ResolvedImage> PeerFetch::request_signatures(const KnownPeer& known,
                                                    ResolvedImage image,
                                                    const api::SigningKeys& signers) {
  ImageSignatures signatures;
  const Result<> asked = client_.get(known.peer, kSignaturesRequest, {});
  if (!asked && asked.error().code != Code::kNotFound) return asked.error();
  if (asked) signatures.add_text(TRY(read_document(client_, worker_, kSignatureFileBytesMax)));
  TRY(signatures.verify(image.id, signers));
  image.signatures = signatures.text();
  return image;
}

Result<std::string> PeerFetch::request_layer(const KnownPeer& known,
                                             const ResolvedImage& image,
                                             const std::vector<std::string>& lower) {
  const size_t index = lower.size();
  const LayerIdentity& layer = image.layers[index];
  TRY(space_.require(1));
  TRY(record_pull(disk_, paths_, image));
  TRY(open_layer(known, known.offered_name(layer)));
  ProgressSource content(client_, worker_, image.blob_bytes(index), image.blob_bytes(index + 1));
  LayerImport import({disk_, worker_, paths_, space_}, layer);
  TRY(import.unpack({content, {}, unpacked_bytes_max(image.blobs[index])}, lower));
  LOG(kInfo, "node: got a layer from another node", kv("image", reference_),
      kv("layer", layer.diff_id), kv("node", known.peer.name));
  return import.commit();
}

bool PeerFetch::offers_other_than(const std::vector<std::string>& layers) const {
  for (const KnownPeer& known : peers_) {
    for (const std::string& name : known.offer.layers) {
      if (!known.has_failed && !has_string(layers, name)) return true;
    }
  }
  return false;
}

Result<> PeerFetch::open_layer(const KnownPeer& known, std::string_view name) {
  return client_.get(known.peer, kLayerRequest, "&name=" + http::percent_encode(name));
}

void PeerFetch::drop(KnownPeer& known, const Error& error) {
  known.has_failed = true;
  failure_ = join({"from node ", known.peer.name, ": ", error.message});
}

}  // namespace coracle::node
