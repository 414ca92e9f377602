// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/node_images.h"

#include <algorithm>

#include "base/bytes.h"
#include "image/api/runtime_images.h"
#include "image/node/signature/signature_check.h"

namespace coracle::node {
namespace {

// Above the eviction threshold: several downloads check the free space only after each MiB.
constexpr uint64_t kMarginBytes = 4 * 1024 * 1024;

constexpr size_t kOfferedLayersMax = 4096;

bool is_of_repository(const Image& image, std::string_view repository) {
  return image.source != ImageSource::kFirmware &&
         std::ranges::any_of(image.names, [&](std::string_view name) {
           const size_t end = is_digest_name(name) ? name.find('@') : name.rfind(':');
           return name.substr(0, end) == repository;
         });
}

// The hashes of credentials stay on this node, because a weak password could be guessed from them.
std::vector<std::string> shareable_grant_keys(const Image& image, const std::string& repository) {
  if (image.is_granted(repository, {})) return {std::string(kAnyPod)};
  std::vector<std::string> keys;
  const std::string prefix = join({repository, " ", kSecretKeyPrefix});
  for (const std::string& grant : image.grants) {
    if (grant.starts_with(prefix)) keys.push_back(grant.substr(repository.size() + 1));
  }
  return keys;
}

}  // namespace

SpaceReserve space_reserve(port::Disk& disk, const ImageOptions& options) {
  const Result<port::Space> space = disk.space(options.directory);
  if (!space) return {};
  const auto limit = [&](Signal signal, uint64_t total) {
    return limit_of(options.eviction[static_cast<size_t>(signal)], total);
  };
  return {limit(Signal::kStorage, space->total) + kMarginBytes,
          limit(Signal::kInodes, space->inodes), options.spare};
}

NodeImages::NodeImages(const ImagePorts& ports, ImageOptions options, ImageHost& host)
    : disk_(ports.disk),
      options_(std::move(options)),
      host_(host),
      store_(ports, options_.directory, options_.firmware_directory),
      loader_(ports, store_),
      puller_(ports, store_, *this),
      collector_(ports, store_, host, options_.collection),
      imports_(ports.disk, store_.job_queue(), options_.import_directory, *this) {}

void NodeImages::use_runtime(RuntimeImages& runtime) {
  store_.use_runtime(runtime);
  runtime.mirror_into(store_);
}

void NodeImages::pull(PullRequest request, ImageTask& task) {
  if (store_.runtime() != nullptr && !request.keys.empty())
    return task.finish(signatures_need_crun());
  if (RuntimeImages* runtime = store_.runtime()) return runtime->pull(std::move(request), task);
  puller_.pull(std::move(request), task);
}

Result<> NodeImages::open() {
  if (store_.runtime() == nullptr) TRY(store_.open());
  subscription_ = store_.subscribe({&host_, &ImageHost::on_images_changed});
  return {};
}

void NodeImages::tick() {
  collector_.check();
  imports_.scan();
}

void NodeImages::load(LoadRequest request, ImageTask& task, std::string import_mark) {
  if (store_.runtime() != nullptr)
    return task.finish(fail(Code::kBadRequest,
                            "CRI cannot load an archive; import it with the runtime's own tool, "
                            "such as `ctr --namespace k8s.io images import FILE`"));
  if (!request.platform) request.platform = options_.platform;
  if (Result<api::ImagePolicy> policy = host_.image_policy()) request.policy = std::move(*policy);
  loader_.load(std::move(request), space_reserve(disk_, options_), task, std::move(import_mark));
}

void NodeImages::pull_by_hand(const std::string& name, ImageTask& task) {
  Result<api::ImageReference> reference = api::parse_image_reference(name);
  if (!reference) return task.finish(std::move(reference).error());
  const Image* image = store_.find(name);
  if (image != nullptr && image->has_name(reference->name()) &&
      !image->is_pulled_as(reference->name()))
    return task.finish(
        fail(Code::kConflict,
             join({"image \"", name, "\" ",
                   image->source == ImageSource::kFirmware
                       ? "is part of the firmware, which Pods use instead of the registry"
                       : "was loaded from an archive; remove it with `coracle image rm` first"})));
  puller_.forget_refusals();
  const Result<api::ImagePolicy> policy = host_.image_policy();
  if (!policy) return task.finish(policy.error());
  pull({std::move(*reference), {}, false, false, policy->keys_for(name)}, task);
}

void NodeImages::remove(const std::string& name, ImageTask& task) {
  const auto refuse = [&](Code code, std::string_view why) {
    task.finish(fail(code, join({"image \"", name, "\" ", why})));
  };
  const Image* image = store_.find(name);
  if (image == nullptr) return refuse(Code::kNotFound, "not found");
  if (image->source == ImageSource::kFirmware)
    return refuse(Code::kForbidden, "is part of the firmware and cannot be removed");
  if (Images::goes_with(*image, name) && host_.images_in_use().contains(image->id))
    return refuse(Code::kConflict, "is used by a Pod");
  if (store_.runtime() != nullptr && !Images::goes_with(*image, name))
    return refuse(Code::kConflict,
                  "has other tags, and CRI removes all or none; name it by its ID");
  ImageTasks tasks;
  tasks.push_back(task);
  store_.remove({name}, tasks);
}

bool NodeImages::free_space(std::string_view kept_repository) {
  std::set<std::string> kept;
  for (const Image& image : store_.all()) {
    if (is_of_repository(image, kept_repository)) kept.insert(image.id);
  }
  return collector_.free_all(kept);
}

bool NodeImages::knows_repository(const api::ImageReference& reference) const {
  if (store_.runtime() != nullptr) return false;  // its layers are not in this store
  const std::string repository = reference.repository();
  return puller_.pulls_from(repository) ||
         std::ranges::any_of(
             store_.all(), [&](const Image& image) { return is_of_repository(image, repository); });
}

// A registry, too, grants access to all blobs of a repository or to none.
ImageOffer NodeImages::offer(const api::ImageReference& reference, const std::string& id) const {
  const std::string repository = reference.repository();
  ImageOffer offer;
  puller_.add_to_offer(repository, id, offer);
  std::set<std::string> listed;
  for (size_t i = store_.all().size(); i-- > 0 && offer.layers.size() < kOfferedLayersMax;) {
    const Image& image = store_.all()[i];
    if (!is_of_repository(image, repository)) continue;
    for (const std::string& layer : image.layers) {
      if (listed.insert(layer).second) offer.layers.push_back(layer);
    }
  }
  offer.layers.resize(std::min(offer.layers.size(), kOfferedLayersMax));
  const std::string name = reference.name();
  const Image* named = store_.find(name);
  offer.platform = options_.platform.text();
  if (named == nullptr || named->source == ImageSource::kFirmware || !named->has_name(name))
    return offer;
  offer.image_bytes = named->bytes;
  offer.is_loaded = !named->is_pulled_as(name);
  if (offer.is_loaded) return offer;
  offer.pulled_id = named->id;
  offer.grant_keys = shareable_grant_keys(*named, repository);
  return offer;
}

FetchSettings NodeImages::fetch_settings() const {
  return {store_.paths(), options_.registries, options_.platform, space_reserve(disk_, options_)};
}

}  // namespace coracle::node
