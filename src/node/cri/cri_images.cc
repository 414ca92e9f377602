// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/cri/cri_images.h"

#include <algorithm>

#include "base/log.h"
#include "base/sort.h"
#include "image/node/pull/image_fetch.h"
#include "port/save.h"

namespace coracle::node {

namespace {

constexpr size_t kParallelPullsMax = 3;

// CRI has no code for an unreachable registry: containerd reports Unknown, as it does for a refused
// login. So only a definite answer about the image counts as one.
Code pull_error_code(const grpc::Status& status) {
  using grpc::StatusCode;
  const bool is_answer =
      status.code == StatusCode::kNotFound || status.code == StatusCode::kInvalidArgument ||
      status.code == StatusCode::kPermissionDenied || status.code == StatusCode::kUnauthenticated;
  return is_answer ? Code::kNotFound : Code::kUnavailable;
}

grpc::Writer image_request(std::string_view image) {
  return grpc::Writer().message(cri::ImageRequest::kImage,
                                grpc::Writer().text(cri::ImageSpec::kImage, image));
}

bool has_same_credentials(const std::vector<PullSecret>& a, const std::vector<PullSecret>& b) {
  return std::ranges::equal(a, b, {}, &PullSecret::grant_keys, &PullSecret::grant_keys);
}

}  // namespace

CriImages::CriImages(const CriPorts& ports,
                     CriClient& client,
                     port::JobQueue& job_queue,
                     const std::string& data)
    : ports_(ports),
      client_(client),
      job_queue_(job_queue),
      grants_path_(data + "/cri-images.json") {
  load_grants();
}

// --- Who may use a pulled image

void CriImages::load_grants() {
  const Result<std::string> text = ports_.disk.read_file(grants_path_);
  if (!text && text.error().code == Code::kNotFound) return;
  json::Tree tree;
  const Result<json::Node> root = text ? tree.parse(*text) : text.error();
  are_grants_lost_ = !root || (*root)["version"].integer() != 1 || (*root)["lost"].boolean();
  if (!root) return;
  for (const json::Node repository : (*root)["repositories"]) {
    std::set<std::string>& grants = grants_[std::string(repository.key())];
    for (const json::Node grant : repository)
      grants.emplace(grant.string());
  }
}

void CriImages::save_grants() {
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("version", 1);
  if (are_grants_lost_) root.set("lost", true);
  for (const auto& [repository, grants] : grants_) {
    const json::Node list = root.object("repositories").array(repository);
    for (const std::string& grant : grants)
      list.append(std::string_view(grant));
  }
  job_queue_.submit(
      saves_, port::make_save_job(
                  ports_.disk, grants_path_, json::write(root), [this](const Result<>& saved) {
                    if (!saved)
                      LOG(kError, "node: cannot record who may use the runtime's images",
                          kv("error", saved.error().message));
                    start_pulls();
                  }));
}

void CriImages::record_grants(const Pull& pull, const std::vector<Image>& images) {
  const auto pulled = std::ranges::find_if(images, [&](const Image& image) {
    return image.id == pull.image_ref || image.has_name(pull.image_ref);
  });
  if (pulled == images.end() || (!are_grants_lost_ && !grants_.contains(pull.repository))) return;
  std::set<std::string>& grants = grants_[pull.repository];
  const std::set<std::string> before = grants;
  std::erase_if(grants, [&](const std::string& grant) {
    return std::ranges::find(images, grant.substr(0, grant.find(' ')), &Image::id) == images.end();
  });
  for (const std::string& key : pull.grant_keys)
    grants.insert(join({pulled->id, " ", key}));
  if (grants != before) save_grants();
}

// --- The list

void CriImages::refresh() {
  wants_list_ = list_call_ != nullptr;
  if (wants_list_) return;
  ++listings_;
  list_call_ = client_.images(
      "ListImages", {}, [this](const grpc::Status& s, grpc::Message reply) { on_list(s, reply); });
  if (!directory_.empty()) return;
  directory_call_ = client_.images("ImageFsInfo", {}, [this](const grpc::Status&, grpc::Message r) {
    directory_ = r.message(cri::ImageFsInfoResponse::kImageFilesystems)
                     .message(cri::FilesystemUsage::kFsId)
                     .text(cri::FilesystemIdentifier::kMountpoint);
  });
}

Image CriImages::read_image(grpc::Message listed) const {
  Image image;
  image.id = listed.text(cri::Image::kId);
  for (const uint32_t field : {cri::Image::kRepoTags, cri::Image::kRepoDigests}) {
    for (const std::string_view name : listed.texts(field))
      image.names.emplace_back(name);
  }
  sort(image.names);
  image.bytes = static_cast<uint64_t>(listed.number(cri::Image::kSize));
  image.user = listed.has(cri::Image::kUid)
                   ? std::to_string(listed.message(cri::Image::kUid).number(cri::Wrapper::kValue))
                   : std::string(listed.text(cri::Image::kUsername));
  const Result<std::string> sandbox_image = api::normal_image_name(sandbox_image_);
  const bool is_pinned =
      listed.flag(cri::Image::kPinned) || (sandbox_image && image.has_name(*sandbox_image));
  for (const std::string_view name : listed.texts(cri::Image::kRepoDigests)) {
    const size_t at = name.find('@');
    if (at == std::string_view::npos) continue;
    const std::string repository(name.substr(0, at));
    image.digests.emplace_back(name.substr(at + 1));
    const auto recorded = grants_.find(repository);
    if (recorded == grants_.end()) {
      if (!are_grants_lost_) image.grants.push_back(join({repository, " ", kAnyPod}));
      continue;
    }
    for (const std::string& grant : recorded->second) {
      if (grant.starts_with(image.id))
        image.grants.push_back(repository + grant.substr(image.id.size()));
    }
  }
  if (image.digests.empty() || is_pinned) return image;
  image.source = ImageSource::kPulled;
  image.pulled_names = image.names;
  return image;
}

void CriImages::on_list(const grpc::Status& status, grpc::Message reply) {
  list_call_.reset();
  const auto is_due = [listing = listings_](const Pull& pull, Pull::Stage stage) {
    return pull.stage == stage && pull.listing <= listing;
  };
  const auto read_all = [&] {
    std::vector<Image> images;
    for (const grpc::Message& listed : reply.messages(cri::ListResponse::kItems))
      images.push_back(read_image(listed));
    return images;
  };
  if (status.ok()) {
    for (const Pull& pull : pulls_) {
      if (is_due(pull, Pull::Stage::kPulled)) record_grants(pull, read_all());
    }
    table_->mirror(read_all());
  }
  for (Pull& pull : pulls_) {
    if (is_due(pull, Pull::Stage::kListing)) pull.stage = Pull::Stage::kQueued;
    if (!is_due(pull, Pull::Stage::kPulled)) continue;
    if (status.ok()) finish_pulled(pull);
    finish_all(pull.tasks, fail(Code::kUnavailable, status.text()));
  }
  start_pulls();
  if (wants_list_) refresh();
}

// --- Pulls

// The list is read first: a Pod does not pull an image that was imported a moment ago.
void CriImages::pull(PullRequest request, ImageTask& task) {
  const api::ImageReference& reference = request.reference;
  std::erase_if(request.secrets, [&](const PullSecret& secret) {
    return !secret.matches(reference.domain, reference.path);
  });
  for (Pull& pull : pulls_) {
    if (pull.name == reference.name() && pull.stage != Pull::Stage::kPulled && !pull.first_error &&
        has_same_credentials(pull.secrets, request.secrets))
      return pull.tasks.push_back(task);
  }
  Pull& pull = pulls_.emplace_back();
  pull.name = reference.name();
  pull.repository = reference.repository();
  pull.secrets = std::move(request.secrets);
  pull.listing = listings_ + 1;
  pull.tasks.push_back(task);
  // Before the pull, so that a power cut cannot leave a private image that counts as public.
  if (!pull.secrets.empty() && !grants_.contains(pull.repository)) {
    std::set<std::string>& grants = grants_[pull.repository];
    const std::vector<std::string> none;
    for (const Image& image : table_->all()) {
      if (image.source == ImageSource::kPulled && image.is_granted(pull.repository, none))
        grants.insert(join({image.id, " ", kAnyPod}));
    }
    save_grants();
  }
  refresh();
}

// A pull that nobody waits for any more is cancelled here, at the latest after the next list.
void CriImages::start_pulls() {
  std::erase_if(pulls_, [](const Pull& pull) { return pull.tasks.empty(); });
  auto active =
      static_cast<size_t>(std::ranges::count(pulls_, Pull::Stage::kPulling, &Pull::stage));
  for (Pull& pull : pulls_) {
    if (pull.stage != Pull::Stage::kQueued || saves_.is_pending()) continue;
    if (active++ < kParallelPullsMax) request(pull);
  }
}

void CriImages::request(Pull& pull) {
  pull.stage = Pull::Stage::kPulling;
  grpc::Writer request = image_request(pull.name);
  pull.grant_keys = {std::string(kAnyPod)};
  if (!pull.secrets.empty()) {
    const Credential& credential = pull.secrets.front().credential;
    grpc::Writer auth;
    auth.text(cri::AuthConfig::kUsername, credential.username)
        .text(cri::AuthConfig::kPassword, credential.password);
    auth.text(cri::AuthConfig::kIdentityToken, credential.identity_token)
        .text(cri::AuthConfig::kRegistryToken, credential.registry_token);
    request.message(cri::ImageRequest::kAuth, auth);
    pull.grant_keys = pull.secrets.front().grant_keys();
  }
  pull.call = client_.images(
      "PullImage", request,
      [this, &pull](const grpc::Status& status, grpc::Message r) { on_pulled(pull, status, r); },
      Duration{});
}

void CriImages::on_pulled(Pull& pull, const grpc::Status& status, grpc::Message reply) {
  if (status.ok()) {
    pull.stage = Pull::Stage::kPulled;
    pull.image_ref = reply.text(cri::PullImageResponse::kImageRef);
    pull.listing = listings_ + 1;
    return refresh();
  }
  // The Pod's status adds this prefix again.
  const std::string prefix = join({"failed to pull and unpack image \"", pull.name, "\": "});
  if (!pull.first_error)
    pull.first_error =
        fail(pull_error_code(status),
             status.message.substr(status.message.starts_with(prefix) ? prefix.size() : 0));
  if (!pull.secrets.empty() && !is_outcome_unknown(status)) {
    pull.secrets.erase(pull.secrets.begin());
    return request(pull);
  }
  finish_all(pull.tasks, *pull.first_error);
  start_pulls();
}

void CriImages::finish_pulled(Pull& pull) {
  const Image* image = table_->find_id(pull.image_ref);
  if (image == nullptr) image = table_->find(pull.image_ref);
  if (image == nullptr)
    return finish_all(pull.tasks, fail(Code::kConflict, "the image was removed"));
  table_->mark_pulled(image->id);
  const std::string reference = image->reference_in(pull.repository);
  finish_all(pull.tasks,
             ImageOutcome{{pull.name}, {}, image->id, reference.substr(reference.find('@') + 1)});
}

// --- Removals

void CriImages::remove(std::vector<std::string> ids, ImageOutcome outcome, ImageTasks& tasks) {
  Removal& removal = removals_.emplace_back();
  removal.ids = std::move(ids);
  removal.outcome = std::move(outcome);
  while (ImageTask* task = tasks.front()) {
    task->unlink();
    removal.tasks.push_back(*task);
  }
  remove_next(removal);
}

void CriImages::remove_next(Removal& removal) {
  if (removal.ids.empty()) {
    finish_all(removal.tasks, removal.outcome);
    removals_.remove_if([&removal](const Removal& each) { return &each == &removal; });
    return refresh();
  }
  removal.call = client_.images("RemoveImage", image_request(removal.ids.back()),
                                [this, &removal](const grpc::Status& status, grpc::Message) {
                                  removal.ids.pop_back();
                                  if (!status.ok())
                                    finish_all(removal.tasks, fail(Code::kIo, status.text()));
                                  remove_next(removal);
                                });
}

}  // namespace coracle::node
