// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/volume_sender.h"

#include "api/certificate_signers.h"
#include "cluster/status_answer.h"

namespace coracle::nodeapi {
namespace {

constexpr size_t kRequestsPerVolumeMax = 4;

}  // namespace

class VolumeSender::AnswerJob final : public port::Job {
 public:
  AnswerJob(VolumeSender& owner, Request& request)
      : Job(port::IfCancelled::kSkip),
        owner_(owner),
        response_(*request.response),
        sync_(owner.sync_),
        request_(request.name),
        body_(std::move(request.body)),
        now_(owner.host_.node.ports.clock.wall()) {}

 private:
  void run() override { answer_ = sync_->answer(request_, body_, now_); }

  void done() override {
    owner_.forget(response_);
    if (!answer_) return cluster::answer_status(response_, answer_.error());
    response_.answer(200, "application/octet-stream", *answer_);
  }

  VolumeSender& owner_;
  http::Response& response_;
  const std::shared_ptr<SyncSource> sync_;
  const std::string request_;
  const std::string body_;
  const Wall now_;
  Result<std::string> answer_{std::string()};
};

VolumeSender::VolumeSender(const VolumeHost& host, std::string volume)
    : host_(host),
      volume_(std::move(volume)),
      queue_(host.node.ports.queues.create("volume-send", port::Priority::kLow)) {
  sync_memory_.open(host.node.ports.budget.memory, budget::reserved_owner(api::kVolumesPath));
}

Result<> VolumeSender::begin(std::string_view request, std::string body, http::Response& response) {
  if (requests_.size() >= kRequestsPerVolumeMax)
    return fail(Code::kTooManyRequests, "too many clients are reading this claim; try again later");
  if (sync_memory_.amount() == 0 && !sync_memory_.try_resize(kWalkBytes))
    return sync_memory_.refusal();
  Request& added = requests_.emplace_back();
  added.response = &response;
  added.name = request;
  added.body = std::move(body);
  if (path_.empty() && !directory_.is_opening()) directory_.open(volume_);
  submit_requests();
  return {};
}

void VolumeSender::on_directory_opened(const Result<std::string>& path) {
  if (!path) {
    for (; !requests_.empty(); requests_.pop_front())
      cluster::answer_status(*requests_.front().response, path.error());
    return;
  }
  path_ = *path;
  sync_ = std::make_shared<SyncSource>(
      node::ScratchSpace{host_.node.ports.disk, host_.node.options.data_directory}, path_);
  submit_requests();
}

void VolumeSender::submit_requests() {
  for (Request& request : requests_) {
    if (!path_.empty() && !request.job.is_pending())
      queue_->submit(request.job, std::make_unique<AnswerJob>(*this, request));
  }
}

void VolumeSender::forget(http::Response& response) {
  requests_.remove_if([&](const Request& each) { return each.response == &response; });
}

}  // namespace coracle::nodeapi
