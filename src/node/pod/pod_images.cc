// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_images.h"

#include <algorithm>

#include "api/kind.h"
#include "base/bytes.h"
#include "image/node/signature/signature_check.h"
#include "node/api/source_objects.h"
#include "node/api/spec.h"

namespace coracle::node {
namespace {

using State = EnsuredImages::State;

EnsuredImages ready(std::string_view reference, const Image* image) {
  return {.images = {{std::string(reference), image}}};
}

EnsuredImages failed(std::string_view reason, std::string message) {
  return {.state = State::kFailed, .reason = reason, .message = std::move(message)};
}

EnsuredImages untrusted(std::string_view reference, const Error& error) {
  return failed(kSignatureFailure, join({"Image \"", reference, "\" is refused: ", error.message}));
}

// As Go prints a duration that was truncated to milliseconds: "312ms", "1m4.25s".
std::string duration_text(Duration time) {
  const int64_t ms = time.ms();
  if (ms < 1000) return std::to_string(ms) + "ms";
  std::string fraction = "." + std::to_string(1000 + ms % 1000).substr(1);
  fraction.erase(fraction.find_last_not_of('0') + 1);
  const int64_t s = ms / 1000;
  return join({s >= 3600 ? std::to_string(s / 3600) + "h" : "",
               s >= 60 ? std::to_string(s / 60 % 60) + "m" : "", std::to_string(s % 60),
               fraction == "." ? "" : fraction, "s"});
}

// For "name:tag@digest", when that tag was loaded from an archive that lacks the digest.
std::string digest_hint(const Images& store, std::string_view reference) {
  const std::string_view tagged = reference.substr(0, reference.find('@'));
  const Image* image = tagged == reference ? nullptr : store.find(tagged);
  if (image == nullptr || image->source == ImageSource::kPulled) return {};
  return join({"; the node has ", tagged,
               ", but not with this digest (if it is the same image, load it with --name ",
               reference, ")"});
}

Result<std::vector<PullSecret>> read_named_secret(SourceObjects& sources, std::string_view name) {
  const Result<json::Node> secret = sources.find(api::kSecret, name);
  if (!secret) return secret.error();
  if (!*secret) return fail(Code::kNotFound, std::string(name));
  return read_pull_secret(*secret).with(name);
}

}  // namespace

bool names_pull_secret(json::Node pod, std::string_view secret) {
  for (const json::Node entry : pod["spec"]["imagePullSecrets"]) {
    if (entry["name"].string() == secret) return true;
  }
  return false;
}

PodImages::PodImages(const api::Client& client,
                     port::Clock& clock,
                     NodeImages& images,
                     UsedImages used,
                     PodImagesListener& listener)
    : client_(client),
      clock_(clock),
      images_(images),
      used_(std::move(used)),
      listener_(listener) {}

std::vector<PodImages::Need> PodImages::needs_of(json::Node pod, json::Node container) {
  const std::string_view name = container["name"].string();
  std::vector<Need> needs = {
      {name, container["image"].string(), container["imagePullPolicy"].string()}};
  for (const json::Node volume : pod["spec"]["volumes"]) {
    const json::Node image = volume["image"];
    if (!image) continue;
    for (const json::Node mount : container["volumeMounts"]) {
      if (mount["name"].string() == volume["name"].string())
        needs.push_back({name, image["reference"].string(), image["pullPolicy"].string()});
    }
  }
  return needs;
}

EnsuredImages PodImages::ensure(json::Node pod, json::Node container) {
  const std::vector<Need> needs = needs_of(pod, container);
  const std::string_view name = needs.front().container;
  std::erase_if(pulls_, [&](const auto& pull) {
    return pull->container == name &&
           std::ranges::find(needs, pull->reference, &Need::reference) == needs.end();
  });
  EnsuredImages all;
  for (const Need& need : needs) {
    if (all.images.contains(need.reference)) continue;
    EnsuredImages one = ensure_one(pod, need);
    if (one.state == State::kPulling) return one;
    if (one.state == State::kFailed) {
      if (one.reason == kSignatureFailure) warn(need, kSignatureFailure, one.message);
      all = std::move(one);
      break;
    }
    all.images.merge(one.images);
  }
  std::erase_if(pulls_, [&](const auto& pull) { return pull->container == name; });
  forget_checks(name);
  return all;
}

EnsuredImages PodImages::ensure_one(json::Node pod, const Need& need) {
  for (const std::unique_ptr<Pull>& pull : pulls_) {
    if (pull->container != need.container || pull->reference != need.reference) continue;
    if (!pull->task.result()) return {State::kPulling};
    if (!pull->is_reported) forget_checks(need.container);  // It may have brought signatures.
    EnsuredImages pulled = finish_pull(need, *pull);
    if (pulled.state != State::kReady) return pulled;
    return check_signatures(need, *pulled.images.begin()->second);
  }
  const Image* image = local_image(pod, need);
  if (image == nullptr) return start_pull(pod, need);
  EnsuredImages checked = check_signatures(need, *image);
  if (checked.state == State::kReady)
    report(need, "Pulled",
           join({"Container image \"", need.reference,
                 "\" already present on machine and can be accessed by the pod"}));
  if (checked.state != State::kFailed || need.policy == "Never") return checked;
  // The registry may have signatures that the node lacks.
  const Result<std::string> name = api::normal_image_name(need.reference);
  if (!name || !image->is_pulled_as(*name)) return checked;
  report(need, "SignatureMissing", checked.message);
  return start_pull(pod, need);
}

EnsuredImages PodImages::check_signatures(const Need& need, const Image& image) {
  if (image.source == ImageSource::kFirmware) return ready(need.reference, &image);
  const Result<api::ImagePolicy> policy = api::ImagePolicy::of(client_.state());
  if (!policy) return untrusted(need.reference, policy.error());
  const Images& store = images_.store();
  std::vector<api::SigningKeys> required =
      required_signatures(*policy, store, image, need.reference);
  if (required.empty()) return ready(need.reference, &image);
  if (store.runtime() != nullptr) return untrusted(need.reference, signatures_need_crun());
  for (const std::unique_ptr<SignatureCheck>& check : checks_) {
    if (check->container != need.container || check->image_id != image.id ||
        check->required != required)
      continue;
    const std::optional<Result<ImageOutcome>>& verdict = check->task.result();
    if (!verdict) return {State::kPulling};
    return *verdict ? ready(need.reference, &image) : untrusted(need.reference, verdict->error());
  }
  ImageTaskListener& listener = *this;
  SignatureCheck& check = *checks_.emplace_back(std::make_unique<SignatureCheck>(listener));
  check.container = need.container;
  check.image_id = image.id;
  check.required = required;
  start_signature_check(images_.disk(), store, image.id, std::move(required), check.job,
                        check.task);
  return {State::kPulling};
}

void PodImages::forget_checks(std::string_view container) {
  std::erase_if(checks_, [&](const auto& check) { return check->container == container; });
}

const Image* PodImages::local_image(json::Node pod, const Need& need) const {
  if (offline_) {
    const Image* used = images_.store().find_id(used_.id_of(need.container, need.reference));
    if (used != nullptr) return used;
  }
  const Image* image = images_.store().find(need.reference);
  if (image == nullptr) return nullptr;
  const Result<api::ImageReference> reference = api::parse_image_reference(need.reference);
  const bool by_pulled_name = reference && image->is_pulled_as(reference->name());
  if (by_pulled_name && need.policy == "Always") return nullptr;
  if (used_.id_of(need.container, need.reference) == image->id) return image;
  std::string ignored;
  std::vector<std::string> keys;
  for (const PullSecret& secret : secrets_of(pod, ignored)) {
    for (std::string& key : secret.grant_keys())
      keys.push_back(std::move(key));
  }
  return image->is_granted(by_pulled_name ? reference->repository() : "", keys) ? image : nullptr;
}

EnsuredImages PodImages::start_pull(json::Node pod, const Need& need) {
  Result<api::ImageReference> reference = api::parse_image_reference(need.reference);
  if (!reference) {
    std::string message = join({"Failed to apply default image tag \"", need.reference,
                                "\": ", reference.error().message});
    warn(need, "InspectFailed", message);
    return failed("InvalidImageName", std::move(message));
  }
  if (need.policy == "Never") {
    std::string message =
        join({"Container image \"", need.reference, "\" is not present with pull policy of Never"});
    warn(need, "ErrImageNeverPull", message);
    return failed("ErrImageNeverPull", std::move(message));
  }
  const Result<api::ImagePolicy> policy = api::ImagePolicy::of(client_.state());
  if (!policy) return untrusted(need.reference, policy.error());
  api::SigningKeys keys = policy->keys_for(need.reference);
  if (!keys.empty() && images_.store().runtime() != nullptr)
    return untrusted(need.reference, signatures_need_crun());
  std::string problems;
  std::vector<PullSecret> secrets = secrets_of(pod, problems);
  if (!problems.empty())
    listener_.on_image_event(PodImagesListener::Severity::kWarning,
                             "FailedToRetrieveImagePullSecret",
                             join({"Unable to retrieve some image pull secrets (", problems,
                                   "); attempting to pull the image may not succeed."}),
                             {});
  report(need, "Pulling", join({"Pulling image \"", need.reference, "\""}));
  ImageTaskListener& listener = *this;
  pulls_.push_back(std::make_unique<Pull>(need, clock_.now(), listener));
  images_.pull(
      {std::move(*reference), std::move(secrets), true, need.policy == "Always", std::move(keys)},
      pulls_.back()->task);
  return {State::kPulling};
}

EnsuredImages PodImages::finish_pull(const Need& need, Pull& pull) {
  const Result<ImageOutcome>& result = *pull.task.result();
  const Images& store = images_.store();
  const bool is_news = !std::exchange(pull.is_reported, true);
  if (const Image* image = result ? store.find_id(result->image_id) : nullptr) {
    const std::string took = duration_text(clock_.now() - pull.started);
    if (is_news)
      report(need, "Pulled",
             join({"Successfully pulled image \"", need.reference, "\" in ", took, " (", took,
                   " including waiting). Image size: ", std::to_string(image->bytes), " bytes."}));
    for (size_t i = 0; is_news && i < result->warnings.size(); ++i)
      warn(need, "ImageWarning", join({"Image \"", need.reference, "\": ", result->warnings[i]}));
    return ready(need.reference, image);
  }
  Error error = result ? fail(Code::kConflict, "the image was removed") : result.error();
  const Image* cached = store.find_id(used_.id_of(need.container, need.reference));
  if (cached != nullptr && is_registry_unreachable(error)) {
    if (is_news)
      warn(need, "PullFailedUsingCache",
           join({"Failed to pull image \"", need.reference,
                 "\"; starting the image that this container ran before: ", error.message}));
    return ready(need.reference, cached);
  }
  if (is_signature_failure(error)) return untrusted(need.reference, error);
  if (const auto policy = api::ImagePolicy::of(client_.state());
      policy && need.policy != "Always" && store.find(need.reference) != nullptr &&
      !policy->keys_for(need.reference).empty())
    error.message += "; the node's copy may lack a signature that the image policy requires";
  error.message += digest_hint(store, need.reference);
  EnsuredImages failure = failed(
      "ErrImagePull", join({"failed to pull and unpack image \"",
                            *api::normal_image_name(need.reference), "\": ", error.message}));
  failure.retry_after = seconds(error.retry_after_s);
  warn(need, "Failed", join({"Failed to pull image \"", need.reference, "\": ", error.message}));
  return failure;
}

std::vector<PullSecret> PodImages::secrets_of(json::Node pod, std::string& problems) const {
  std::vector<PullSecret> all;
  SourceObjects sources(client_.state(), pod["metadata"]["namespace"].string());
  for (const json::Node entry : pod["spec"]["imagePullSecrets"]) {
    const std::string_view name = entry["name"].string();
    if (name.empty()) continue;
    const Result<std::vector<PullSecret>> entries = read_named_secret(sources, name);
    if (entries)
      all.insert(all.end(), entries->begin(), entries->end());
    else
      problems += join({problems.empty() ? "" : ", ", entries.error().message});
  }
  return all;
}

// Most Pods need no record: their image is found again by its name. Those that do are the ones that
// would need the registry or a Secret, and image volumes, whose IDs are recorded nowhere else.
void PodImages::record_start(json::Node pod, json::Node container, const ContainerImages& images) {
  const std::vector<Need> needs = needs_of(pod, container);
  std::map<std::string, std::string> ids;
  for (const Need& need : needs) {
    const Image& image = *images.find(need.reference)->second;
    const bool depends_on_registry =
        (!image.pulled_names.empty() && need.policy == "Always") || !image.is_granted("", {}) ||
        (image.source == ImageSource::kPulled && pod["spec"]["imagePullSecrets"].size() > 0);
    if (depends_on_registry || &need != &needs.front()) ids.emplace(need.reference, image.id);
    images_.mark_used(image.id);
  }
  used_.set(needs.front().container, ids);
}

bool PodImages::is_pulling(std::string_view container) const {
  for (const std::unique_ptr<SignatureCheck>& check : checks_) {
    if (check->container == container && !check->task.result()) return true;
  }
  return std::ranges::any_of(pulls_, [&](const auto& pull) {
    return pull->container == container && !pull->task.result();
  });
}

bool PodImages::is_available(json::Node pod, json::Node container) const {
  return std::ranges::all_of(needs_of(pod, container),
                             [&](const Need& need) { return local_image(pod, need) != nullptr; });
}

void PodImages::cancel_pulls_of_loaded_images() {
  const size_t cancelled = std::erase_if(pulls_, [&](const auto& pull) {
    const Image* image = images_.store().find(pull->reference);
    return image != nullptr && image->source != ImageSource::kPulled &&
           !image->is_pulled_as(*api::normal_image_name(pull->reference));
  });
  if (cancelled > 0) listener_.on_pull_ended();
}

void PodImages::add_images_in_use(json::Node pod, std::set<std::string>& ids) const {
  for (const auto& [key, id] : used_.all())
    ids.insert(id);
  for (const ContainerSpec& container : containers_of(pod)) {
    for (const Need& need : needs_of(pod, container.node)) {
      if (const Image* image = images_.store().find(need.reference)) ids.insert(image->id);
    }
  }
}

void PodImages::report(const Need& need, std::string_view reason, const std::string& message) {
  listener_.on_image_event(PodImagesListener::Severity::kNormal, reason, message, need.container);
}

void PodImages::warn(const Need& need, std::string_view reason, const std::string& message) {
  listener_.on_image_event(PodImagesListener::Severity::kWarning, reason, message, need.container);
}

}  // namespace coracle::node
