// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/pull/puller.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "base/metrics.h"
#include "image/api/string_list.h"
#include "image/node/partial/reusable_layers.h"
#include "image/node/pull/peer_fetch.h"
#include "port/jobs.h"

namespace coracle::node {
namespace {

// Separate limits, so that checking a cached image never waits for a download. A TLS handshake
// needs about 1 MiB for the CA bundle, and a download about 0.5 MiB.
constexpr size_t kResolvingMax = 2;
// A pull that takes this long is waiting, as for a silent name server, and makes way for the next.
constexpr Duration kSlowResolve = seconds(1);
constexpr size_t kSlowResolvingMax = 8;
constexpr size_t kFetchingMax = 3;
// A download that takes this long makes way for those from other registries.
constexpr Duration kSlowFetch = seconds(10);
constexpr size_t kSlowFetchingMax = 8;
constexpr size_t kHeldConfigBytesMax = size_t{1} << 20;  // of pulls that wait for their layers
constexpr Duration kTick = milliseconds(250);
constexpr Duration kRefusalLifetime = minutes(60);
constexpr uint64_t kNoticeableBytes = 1024 * 1024;

constinit metrics::Family partial_saved_bytes(
    {metrics::Endpoint::kNode, metrics::Type::kCounter, "coracle_image_pull_saved_bytes_total",
     "Bytes of zstd:chunked layers that were not downloaded."});
constinit metrics::Family partial_fallbacks({metrics::Endpoint::kNode, metrics::Type::kCounter,
                                             "coracle_image_pull_fallbacks_total",
                                             "Partial pulls that fell back to the whole layer."});

std::string sharing_key(const PullRequest& request) {
  std::string key = request.reference.name() + (request.needs_registry ? " always" : "");
  for (const PullSecret& secret : request.secrets)
    key += join({" ", secret.registry, " ", secret.secret_uid, " ", secret.credential.hash()});
  for (const pki::PublicKey& signer : request.keys)
    key += signer.der;
  return key;
}

// The keys with which a request may take what another node has pulled. A registry that answers has
// the last word.
std::vector<std::string> peer_grant_keys(const PullRequest& request, const Error& registry_error) {
  if (request.needs_registry || !is_registry_unreachable(registry_error)) return {};
  std::vector<std::string> keys = {std::string(kAnyPod)};
  for (const PullSecret& secret : request.secrets)
    add_once(keys, join({kSecretKeyPrefix, secret.secret_uid}));
  return keys;
}

}  // namespace

// While a job runs, the loop only reads `image` and `layers`, and leaves `fetch` and `peers` alone.
// A job shares the pull, so that it can outlive the Puller.
struct Puller::Pull : std::enable_shared_from_this<Pull> {
  enum class Phase : uint8_t {
    kQueued,
    kResolving,
    kBetweenLayers,
    kLookingInStore,
    kAskingPeers,
    kFetching,
    kEnded
  };

  std::string key;
  PullRequest request;
  ImageTasks tasks;
  Phase phase = Phase::kQueued;
  Mono resolving_since;
  Mono fetching_since;
  bool is_cancelled = false;
  bool holds_files = false;  // Images::begin_pull() was called
  uint64_t available_at_start = 0;
  std::optional<uint64_t> lacks_layer_at;  // Puller::fetches_ when the store lacked the next layer
  ResolvedImage image;
  std::vector<std::string> layers;  // that are in the store, the lowest first
  std::unique_ptr<port::InterruptibleQueue> job_queue;
  std::unique_ptr<ImageFetch> fetch;
  std::unique_ptr<PeerFetch> peers;  // once a layer is missing, if there are other nodes

  bool has_job() const {
    return phase == Phase::kResolving || phase == Phase::kLookingInStore ||
           phase == Phase::kAskingPeers || phase == Phase::kFetching;
  }
};

class Puller::ResolveJob final : public port::Job {
 public:
  ResolveJob(Puller& puller, Pull& pull, std::vector<std::string> known, std::string signed_id)
      : puller_(puller),
        pull_(pull.shared_from_this()),
        known_(std::move(known)),
        disk_(puller.ports_.disk),
        signed_id_(std::move(signed_id)),
        signatures_path_(puller.images_.paths().signatures(signed_id_)),
        now_(puller.ports_.clock.trusted()) {}
  void run() override {
    if (!signed_id_.empty()) {
      ImageSignatures stored;
      stored.add_file(disk_, signatures_path_);
      for (const pki::PublicKey& key : pull_->request.keys) {  // One may soon replace the other.
        if (!known_.empty() && !stored.verify(signed_id_, {key})) known_.clear();
      }
    }
    result_ = pull_->fetch->resolve(known_, now_);
  }
  void done() override { puller_.resolved(*pull_, std::move(result_)); }

 private:
  Puller& puller_;
  const std::shared_ptr<Pull> pull_;
  std::vector<std::string> known_;
  port::Disk& disk_;
  const std::string signed_id_;  // If set, `known_` counts only if each key has signed this image.
  const std::string signatures_path_;
  Wall now_;
  Result<ResolvedImage> result_{fail(Code::kInternal, "the operation was not started")};
};

class Puller::LayerJob final : public port::Job {
 public:
  LayerJob(Puller& puller, Pull& pull) : puller_(puller), pull_(pull.shared_from_this()) {
    if (!pull.image.may_pull_in_part(pull.layers.size())) return;
    sources_ =
        reusable_layers(puller.images_, pull.request.reference, pull.image.layers, pull.layers);
    sources_.site = pull.peers.get();
    if (!sources_.names.empty()) puller.images_.begin_pull(sources_id(), sources_.names);
  }
  void run() override {
    result_ = pull_->fetch->fetch_layer(pull_->image, pull_->layers, sources_, partial_);
  }
  void done() override {
    if (!sources_.names.empty())
      puller_.images_.end_pull(sources_id(), Images::Leftovers::kDiscard);
    if (result_ && partial_.saved_bytes > 0) partial_saved_bytes.add({}, partial_.saved_bytes);
    if (partial_.has_fallen_back && !pull_->fetch->has_run_out_of_space()) partial_fallbacks.add();
    puller_.fetched(*pull_, std::move(result_));
  }

 private:
  // The store keeps the sources under this ID while the job runs, even if their images are removed.
  std::string sources_id() const { return pull_->image.id + "-sources"; }

  Puller& puller_;
  const std::shared_ptr<Pull> pull_;
  ChunkSources sources_;
  PartialOutcome partial_;
  Result<std::string> result_{fail(Code::kInternal, "the operation was not started")};
};

class Puller::PeerJob final : public port::Job {
 public:
  PeerJob(Puller& puller, Pull& pull, PullStep step)
      : puller_(puller),
        pull_(pull.shared_from_this()),
        step_(step) {}
  void run() override { layer_ = pull_->peers->take_step(step_, pull_->image, pull_->layers); }
  void done() override {
    puller_.ports_.clock.at_turn_end(puller_);
    pull_->phase = Pull::Phase::kBetweenLayers;
    if (!layer_) return;
    pull_->layers.push_back(std::move(*layer_));
    ++puller_.fetches_;
  }

 private:
  Puller& puller_;
  const std::shared_ptr<Pull> pull_;
  PullStep step_;
  std::optional<std::string> layer_;
};

class Puller::PeerResolveJob final : public port::Job {
 public:
  PeerResolveJob(Puller& puller, Pull& pull, Error registry_error)
      : puller_(puller),
        pull_(pull.shared_from_this()),
        registry_error_(std::move(registry_error)) {}
  void run() override {
    image_ = pull_->peers->resolve(peer_grant_keys(pull_->request, registry_error_),
                                   pull_->request.keys);
  }
  void done() override {
    puller_.ports_.clock.at_turn_end(puller_);
    if (!image_) return puller_.fail_pull(*pull_, registry_error_, Images::Leftovers::kKeep);
    puller_.begin_layers(*pull_, std::move(*image_));
  }

 private:
  Puller& puller_;
  const std::shared_ptr<Pull> pull_;
  Error registry_error_;
  std::optional<ResolvedImage> image_;
};

Puller::Puller(const ImagePorts& ports, Images& images, PullerHost& host)
    : ports_(ports),
      images_(images),
      host_(host),
      timer_(ports.clock.timer(*this)) {
  // Prometheus sees no increase in a counter's first sample.
  partial_saved_bytes.add({}, 0);
  partial_fallbacks.add({}, 0);
}

Puller::~Puller() {
  for (const std::shared_ptr<Pull>& pull : pulls_) {
    while (ImageTask* task = pull->tasks.front())
      task->unlink();
    pull->job_queue.reset();
  }
}

void Puller::pull(PullRequest request, ImageTask& task) {
  const std::string key = sharing_key(request);
  auto shared = std::ranges::find_if(pulls_, [&](const auto& each) {
    return each->key == key && each->phase != Pull::Phase::kEnded && !each->is_cancelled;
  });
  if (shared == pulls_.end()) {
    shared = pulls_.insert(pulls_.end(), std::make_shared<Pull>());
    (*shared)->key = key;
    (*shared)->request = std::move(request);
  }
  (*shared)->tasks.push_back(task);
  ports_.clock.at_turn_end(*this);
}

bool Puller::pulls_from(const std::string& repository) const {
  return std::ranges::any_of(
      pulls_, [&](const auto& pull) { return pull->request.reference.repository() == repository; });
}

void Puller::add_to_offer(const std::string& repository,
                          const std::string& id,
                          ImageOffer& offer) const {
  for (const std::shared_ptr<Pull>& pull : pulls_) {
    if (pull->phase == Pull::Phase::kEnded || pull->request.reference.repository() != repository)
      continue;
    offer.layers.insert(offer.layers.end(), pull->layers.begin(), pull->layers.end());
    if (pull->image.id != id || pull->peers == nullptr || pull->peers->role() <= offer.role)
      continue;
    offer.role = pull->peers->role();
    offer.layers_done = pull->layers.size();
    offer.bytes_done = pull->job_queue->progress();
  }
}

void Puller::on_turn_end() {
  for (size_t i = 0; i < pulls_.size(); ++i)  // NOLINT: a listener may add a pull
    advance(*pulls_[i]);
  std::erase_if(pulls_, [](const auto& pull) { return pull->phase == Pull::Phase::kEnded; });
  if (pulls_.empty())
    timer_->disarm();
  else if (!timer_->armed())
    timer_->arm(ports_.clock.now() + kTick);
}

void Puller::on_alarm(port::Timer&) {
  for (const std::shared_ptr<Pull>& pull : pulls_) {
    PullProgress progress{pull->image.blob_bytes(pull->layers.size()),
                          pull->image.blob_bytes(pull->image.blobs.size())};
    if (pull->job_queue != nullptr)
      progress.done = std::max(progress.done, pull->job_queue->progress());
    for (ImageTask* next = pull->tasks.front(); next != nullptr;)
      std::exchange(next, pull->tasks.next(next))->report(progress);
  }
  ports_.clock.at_turn_end(*this);
}

void Puller::advance(Pull& pull) {
  if (pull.tasks.empty()) {
    pull.is_cancelled = true;
    if (pull.has_job()) return pull.job_queue->interrupt();
    return end(pull, Images::Leftovers::kKeep);
  }
  if (pull.phase == Pull::Phase::kQueued) start_resolving(pull);
  if (pull.phase == Pull::Phase::kBetweenLayers) fetch_next_layer(pull);
}

void Puller::start_resolving(Pull& pull) {
  const Mono now = ports_.clock.now();
  size_t recent = 0;
  size_t slow = 0;
  for (const std::shared_ptr<Pull>& other : pulls_) {
    if (other->phase == Pull::Phase::kResolving)
      ++(now - other->resolving_since < kSlowResolve ? recent : slow);
  }
  if (recent >= kResolvingMax || recent + slow >= kSlowResolvingMax) return;
  size_t config_bytes = 0;
  for (const std::shared_ptr<Pull>& other : pulls_)
    config_bytes += other->phase == Pull::Phase::kEnded
                        ? 0
                        : other->image.config.size() + other->image.signatures.size();
  if (config_bytes > kHeldConfigBytesMax) return;
  const std::string prefix = pull.request.reference.repository() + "@";
  std::vector<std::string> known;
  std::string signed_id;
  for (const Image& image : images_.all()) {
    if (!pull.request.keys.empty()) {
      if (!image.is_pulled_as(pull.request.reference.name())) continue;
      signed_id = image.id;
    }
    for (const std::string& name : image.pulled_names) {
      if (name.starts_with(prefix)) known.push_back(name.substr(prefix.size()));
    }
  }
  pull.phase = Pull::Phase::kResolving;
  pull.resolving_since = now;
  pull.job_queue = ports_.queues.create_interruptible("image-pull");
  pull.fetch = std::make_unique<ImageFetch>(ports_.disk, pull.job_queue->context(),
                                            host_.fetch_settings(), pull.request);
  pull.job_queue->submit(
      std::make_unique<ResolveJob>(*this, pull, std::move(known), std::move(signed_id)));
}

void Puller::resolved(Pull& pull, Result<ResolvedImage> image) {
  ports_.clock.at_turn_end(*this);
  pull.phase = Pull::Phase::kBetweenLayers;
  if (!image) {
    // After a boot without an uplink, Pods must not each wait for the same timeout in turn.
    for (size_t i = 0; i < pulls_.size() && image.error().code == Code::kTimeout; ++i) {
      Pull& other = *pulls_[i];
      if (other.phase == Pull::Phase::kQueued &&
          other.request.reference.domain == pull.request.reference.domain)
        unresolved(other, image.error());
    }
    return unresolved(pull, image.error());
  }
  begin_layers(pull, std::move(*image));
}

// Another node's word counts only for a tag that no registry has resolved here.
void Puller::unresolved(Pull& pull, const Error& error) {
  const api::ImageReference& reference = pull.request.reference;
  const Image* known = images_.find(reference.name());
  if (!reference.digest.empty() || (known != nullptr && !known->digests.empty()) ||
      !find_peers(pull))
    return fail_pull(pull, error, Images::Leftovers::kKeep);
  pull.phase = Pull::Phase::kAskingPeers;
  pull.job_queue->submit(std::make_unique<PeerResolveJob>(*this, pull, error));
}

bool Puller::find_peers(Pull& pull) {
  if (pull.peers != nullptr) return true;
  if (peers_ == nullptr || !pull.request.is_for_pod || pull.is_cancelled) return false;
  PeerAccess access = peers_->peer_access();
  if (access.peers.empty()) return false;
  if (pull.job_queue == nullptr) pull.job_queue = ports_.queues.create_interruptible("image-pull");
  pull.peers =
      std::make_unique<PeerFetch>(ports_.disk, pull.job_queue->context(), host_.fetch_settings(),
                                  pull.request.reference.name(), std::move(access));
  return true;
}

void Puller::begin_layers(Pull& pull, ResolvedImage image) {
  pull.phase = Pull::Phase::kBetweenLayers;
  pull.image = std::move(image);
  if (pull.image.id.empty()) return;
  images_.begin_pull(pull.image.id, pull.image.files());
  pull.holds_files = true;
  pull.available_at_start = available_bytes();
  std::erase_if(refusals_, [&](const auto& entry) {
    return entry.second.until <= ports_.clock.now() ||
           pull.available_at_start > entry.second.available + kNoticeableBytes;
  });
  if (const auto refused = refusals_.find(pull.image.id); refused != refusals_.end())
    fail_pull(pull, Error(refused->second.error), Images::Leftovers::kDiscard);
}

void Puller::fetch_next_layer(Pull& pull) {
  const ResolvedImage& image = pull.image;
  if (pull.layers.size() < image.layers.size()) {
    const size_t index = pull.layers.size();
    const Mono now = ports_.clock.now();
    size_t fetching = 0;
    size_t competing = 0;
    for (const std::shared_ptr<Pull>& other : pulls_) {
      // One pull of an image takes part in the election for this node.
      if (other->phase == Pull::Phase::kAskingPeers && other->image.id == image.id) return;
      if (other->phase != Pull::Phase::kFetching) continue;
      ++fetching;
      if (now - other->fetching_since < kSlowFetch ||
          other->request.reference.domain == pull.request.reference.domain)
        ++competing;
      const size_t theirs = other->layers.size();
      if (other->image.id == image.id ||
          other->image.blobs[theirs].digest == image.blobs[index].digest ||
          other->image.layers[theirs].diff_id == image.layers[index].diff_id)
        return;
    }
    if (pull.lacks_layer_at != fetches_) return look_in_store(pull);
    if (competing >= kFetchingMax || fetching >= kSlowFetchingMax) return;
    pull.fetching_since = now;
    return start_layer_job(pull);
  }
  commit(pull);
}

void Puller::look_in_store(Pull& pull) {
  const std::vector<LayerIdentity>& all = pull.image.layers;
  const auto find =
      [&disk = ports_.disk, paths = images_.paths(),
       wanted = std::vector(all.begin() + static_cast<ptrdiff_t>(pull.layers.size()), all.end())] {
        std::vector<std::string> names;
        for (const LayerIdentity& layer : wanted) {
          std::optional<std::string> name = find_layer(disk, paths, layer);
          if (!name) break;
          names.push_back(std::move(*name));
        }
        return names;
      };
  pull.phase = Pull::Phase::kLookingInStore;
  pull.lacks_layer_at = fetches_;
  images_.job_queue().submit(
      lookups_, port::make_job(port::IfCancelled::kSkip, find,
                               [this, &pull](const std::vector<std::string>& names) {
                                 pull.layers.insert(pull.layers.end(), names.begin(), names.end());
                                 pull.phase = Pull::Phase::kBetweenLayers;
                                 ports_.clock.at_turn_end(*this);
                               }));
}

void Puller::start_layer_job(Pull& pull) {
  using Type = PullStep::Type;
  const PullStep step =
      find_peers(pull) ? pull.peers->next_step(pull.image, pull.layers.size()) : PullStep();
  if (step.type == Type::kFromRegistry && pull.image.digest.empty())
    return fetched(pull, pull.peers->failure());
  const bool is_asking = step.type == Type::kAskAll || step.type == Type::kAskOne;
  pull.phase = is_asking ? Pull::Phase::kAskingPeers : Pull::Phase::kFetching;
  if (step.type == Type::kFromRegistry)
    pull.job_queue->submit(std::make_unique<LayerJob>(*this, pull));
  else
    pull.job_queue->submit(std::make_unique<PeerJob>(*this, pull, step));
}

void Puller::fetched(Pull& pull, Result<std::string> layer) {
  ports_.clock.at_turn_end(*this);
  pull.phase = Pull::Phase::kBetweenLayers;
  ++fetches_;
  if (layer) return pull.layers.push_back(std::move(*layer));
  Error error =
      std::move(layer).error().with("layer " + pull.image.blobs[pull.layers.size()].digest);
  if (error.code != Code::kTooLarge) return fail_pull(pull, error, Images::Leftovers::kKeep);
  const bool lacks_space = pull.fetch->has_run_out_of_space();
  // Earlier versions supply chunks, so they are removed only if the next attempt fails, too.
  bool has_freed = lacks_space && pull.image.may_pull_in_part(pull.layers.size()) &&
                   host_.free_space(pull.request.reference.repository());
  if (!has_freed) {
    refusals_[pull.image.id] = {error, lacks_space ? pull.available_at_start : UINT64_MAX / 2,
                                ports_.clock.now() + kRefusalLifetime};
    has_freed = lacks_space && host_.free_space({});
  }
  if (has_freed) error.message += "; unused images have now been removed, so try again";
  fail_pull(pull, error, Images::Leftovers::kDiscard);
}

void Puller::commit(Pull& pull) {
  const api::ImageReference& reference = pull.request.reference;
  const ResolvedImage& resolved = pull.image;
  const std::string digest_name = join({reference.repository(), "@", resolved.digest});
  NewImage added{{}, resolved.config, resolved.signatures};
  Image& image = added.image;
  image.id = resolved.id;
  if (image.id.empty()) {
    const auto known = std::ranges::find_if(
        images_.all(), [&](const Image& each) { return each.is_pulled_as(digest_name); });
    if (known == images_.all().end()) {  // it was removed meanwhile
      pull.phase = Pull::Phase::kQueued;
      pull.fetch.reset();  // They use the context of the queue.
      pull.peers.reset();
      pull.job_queue.reset();
      return;
    }
    image.id = known->id;
  }
  image.source = ImageSource::kPulled;
  image.names = {reference.name()};
  if (!resolved.digest.empty()) {
    image.names.push_back(digest_name);
    image.digests = {resolved.digest};
  }
  if (!resolved.id.empty() && resolved.manifest_digest != resolved.digest)
    image.digests.push_back(resolved.manifest_digest);
  image.layers = pull.layers;
  image.bytes = resolved.blob_bytes(resolved.blobs.size());
  for (const std::string& key : resolved.grant_keys)
    image.grants.push_back(join({reference.repository(), " ", key}));
  if (!resolved.id.empty())
    LOG(kInfo, "node: pulled an image", kv("image", reference.name()),
        kv("digest", resolved.digest));
  ImageOutcome outcome{{reference.name()}, resolved.warnings, image.id, resolved.digest};
  pull.phase = Pull::Phase::kEnded;
  images_.add({std::move(added)}, std::move(outcome), pull.tasks);
  end(pull, Images::Leftovers::kDiscard);
}

void Puller::end(Pull& pull, Images::Leftovers leftovers) {
  pull.phase = Pull::Phase::kEnded;
  if (std::exchange(pull.holds_files, false)) images_.end_pull(pull.image.id, leftovers);
}

void Puller::fail_pull(Pull& pull, const Error& error, Images::Leftovers leftovers) {
  if (!pull.is_cancelled)
    log_unreported("node: cannot pull an image",
                   {kv("image", pull.request.reference.name()), kv("error", error.message)});
  end(pull, leftovers);
  finish_all(pull.tasks, error);
}

uint64_t Puller::available_bytes() const {
  const Result<port::Space> space = ports_.disk.space(images_.paths().root);
  return space ? space->available : 0;
}

}  // namespace coracle::node
