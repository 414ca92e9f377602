// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/signature/signature_check.h"

#include <algorithm>

#include "api/pod/image_name.h"
#include "image/api/signatures.h"

namespace coracle::node {

namespace {

std::string repository_of_name(std::string_view name) {
  const Result<api::ImageReference> reference = api::parse_image_reference(name);
  return reference ? reference->repository() : std::string();
}

class SignatureCheckJob final : public port::Job {
 public:
  SignatureCheckJob(port::Disk& disk,
                    std::string path,
                    std::string id,
                    std::vector<api::SigningKeys> required,
                    ImageTask& task)
      : Job(port::IfCancelled::kSkip),
        disk_(disk),
        path_(std::move(path)),
        id_(std::move(id)),
        required_(std::move(required)),
        task_(task) {}

  void run() override {
    ImageSignatures signatures;
    signatures.add_file(disk_, path_);
    for (const api::SigningKeys& keys : required_) {
      if (verdict_) verdict_ = signatures.verify(id_, keys);
    }
  }
  void done() override {
    task_.finish(verdict_ ? Result<ImageOutcome>(ImageOutcome()) : verdict_.error());
  }

 private:
  port::Disk& disk_;
  const std::string path_;
  const std::string id_;
  const std::vector<api::SigningKeys> required_;
  ImageTask& task_;
  Result<> verdict_;
};

}  // namespace

std::vector<api::SigningKeys> required_signatures(const api::ImagePolicy& policy,
                                                  const Images& store,
                                                  const Image& image,
                                                  std::string_view reference) {
  std::vector<api::SigningKeys> required;
  for (const Image& each : store.all()) {
    if (each.source == ImageSource::kFirmware && each.id == image.id) return required;
  }
  const auto add = [&](std::string_view name) {
    api::SigningKeys keys = policy.keys_for(name);
    if (!keys.empty() && std::ranges::count(required, keys) == 0)
      required.push_back(std::move(keys));
  };
  add(reference);
  const std::string repository = repository_of_name(reference);
  for (const std::string& name : image.names) {
    if (repository_of_name(name) == repository) return required;
  }
  if (image.names.empty()) add({});
  for (const std::string& name : image.names)
    add(name);
  return required;
}

Error signatures_need_crun() {
  return fail(
      Code::kInvalid,
      "the image policy requires a signature, which a node with a CRI runtime cannot verify");
}

// On the store's queue it follows any save of the signatures.
void start_signature_check(port::Disk& disk,
                           const Images& store,
                           const std::string& image_id,
                           std::vector<api::SigningKeys> required,
                           port::JobHandle& handle,
                           ImageTask& task) {
  store.job_queue().submit(
      handle, std::make_unique<SignatureCheckJob>(disk, store.paths().signatures(image_id),
                                                  image_id, std::move(required), task));
}

}  // namespace coracle::node
