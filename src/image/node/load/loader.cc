// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/load/loader.h"

#include "image/api/signatures.h"
#include "image/api/string_list.h"
#include "port/jobs.h"

namespace coracle::node {

class Loader::LoadJob final : public port::Job {
 public:
  LoadJob(Loader& loader, LoadRequest request, SpaceReserve reserve, std::string import_mark)
      : images_(loader.images_),
        paths_(loader.images_.paths()),
        space_(loader.disk_, paths_.root, std::move(reserve)),
        context_{loader.disk_, loader.job_queue_->context(), paths_, space_},
        request_(std::move(request)),
        import_mark_(std::move(import_mark)) {}
  void run() override {
    result_ = load_archive(context_, request_);
    if (result_) find_unsigned_names();
  }

  ImageTasks tasks;

 private:
  void find_unsigned_names() {
    for (const NewImage& each : result_->images) {
      for (const std::string& name : each.image.names) {
        const api::SigningKeys keys = request_.policy.keys_for(name);
        if (keys.empty()) continue;
        ImageSignatures signatures;
        signatures.add_text(each.signatures);
        signatures.add_file(context_.disk, paths_.signatures(each.image.id));
        const Result<> verified = signatures.verify(each.image.id, keys);
        if (verified) continue;
        result_->warnings.push_back(join({name, " cannot run: ", verified.error().message}));
        unsigned_names_.push_back(name);
      }
    }
  }
  void done() override {
    // The Pods of the present image would not return after the next reboot.
    for (const std::string& name : unsigned_names_) {
      if (images_.find(name) != nullptr)
        result_ = fail(Code::kConflict, join({"image \"", name,
                                              "\" is not replaced: the archive lacks a signature "
                                              "that the image policy accepts"}));
    }
    if (result_) list_images();
    images_.end_load();
    if (!result_) finish_all(tasks, result_.error());
  }

  void list_images() {
    ImageOutcome outcome{{}, std::move(result_->warnings)};
    for (const NewImage& each : result_->images) {
      for (const std::string& name : each.image.names)
        add_once(outcome.names, name);
      if (each.image.names.empty()) add_once(outcome.names, each.image.id);
    }
    if (!import_mark_.empty()) add_once(images_.imports(), import_mark_);
    images_.add(std::move(result_->images), std::move(outcome), tasks);
  }

  Images& images_;
  StorePaths paths_;
  SpaceGuard space_;
  ImportContext context_;
  LoadRequest request_;
  std::string import_mark_;
  std::vector<std::string> unsigned_names_;
  Result<LoadedArchive> result_{fail(Code::kInternal, "the operation was not started")};
};

void Loader::load(LoadRequest request,
                  SpaceReserve reserve,
                  ImageTask& task,
                  std::string import_mark) {
  auto job = std::make_unique<LoadJob>(*this, std::move(request), std::move(reserve),
                                       std::move(import_mark));
  job->tasks.push_back(task);
  images_.begin_load();
  // A sweep may be running, and must not take a layer that the load finds.
  auto begin = [this, load = std::move(job)](bool) mutable { job_queue_->submit(std::move(load)); };
  images_.job_queue().submit(waiting_,
                             port::make_job(
                                 port::IfCancelled::kSkip, [] { return true; }, std::move(begin)));
}

}  // namespace coracle::node
