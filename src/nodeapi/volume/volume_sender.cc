// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/volume/volume_sender.h"

#include "api/certificate_signers.h"
#include "cluster/status_answer.h"
#include "nodeapi/volume/claim_archive.h"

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
        disk_(owner.host_.node.ports.disk),
        path_(owner.path_),
        link_bytes_max_(owner.link_bytes_max_),
        sync_(owner.sync_),
        request_(request.name),
        body_(std::move(request.body)),
        now_(owner.host_.node.ports.clock.wall()) {}

 private:
  void run() override {
    answer_ = request_ == kArchiveRequest ? open_archive() : sync_->answer(request_, body_, now_);
    sync_bytes_ = sync_->memory_bytes();
  }
  Result<std::string> open_archive() {
    std::unique_ptr<port::Tree> tree = TRY(open_claim(disk_, path_));
    archive_ = std::make_unique<ClaimArchive>(disk_, path_, std::move(tree), link_bytes_max_);
    return std::string();
  }
  void done() override {
    owner_.forget(response_);
    if (!answer_) return cluster::answer_status(response_, answer_.error());
    if (archive_ == nullptr) {
      owner_.sync_memory_.force(sync_bytes_);
      return response_.answer(200, "application/octet-stream", *answer_);
    }
    const http::Header headers[] = {{"content-type", "application/x-tar"}};
    response_.wait_for_slow_reader();  // A backup pauses while its uplink is down.
    response_.start(200, headers);
    owner_.exports_.begin(response_, std::move(archive_));
  }

  VolumeSender& owner_;
  http::Response& response_;
  port::Disk& disk_;
  const std::string path_;
  const size_t link_bytes_max_;
  const std::shared_ptr<SyncSource> sync_;
  const std::string request_;
  const std::string body_;
  const Wall now_;
  Result<std::string> answer_{std::string()};
  std::unique_ptr<node::ByteSource> archive_;
  size_t sync_bytes_ = 0;
};

VolumeSender::VolumeSender(const VolumeHost& host, std::string volume)
    : host_(host),
      volume_(std::move(volume)),
      link_bytes_max_(host.node.ports.budget.memory.capacity() / 4),
      queue_(host.node.ports.queues.create("volume-send", port::Priority::kLow)) {
  sync_memory_.open(host.node.ports.budget.memory, budget::reserved_owner(api::kVolumesPath));
}

Result<> VolumeSender::begin(std::string_view request, std::string body, http::Response& response) {
  if (requests_.size() + exports_.size() >= kRequestsPerVolumeMax)
    return fail(Code::kTooManyRequests, "too many clients are reading this claim; try again later");
  if (request != kArchiveRequest && sync_memory_.amount() == 0 &&
      !sync_memory_.try_resize(kWalkBytes))
    return sync_memory_.refusal();
  Request& added = requests_.emplace_back();
  added.response = &response;
  added.name = request;
  added.body = std::move(body);
  added.has_memory = request != kArchiveRequest || response.reserve(kWalkBytes);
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
  sync_ = std::make_shared<SyncSource>(host_.node.ports.disk, path_, link_bytes_max_);
  submit_requests();
}

void VolumeSender::submit_requests() {
  for (Request& request : requests_) {
    if (!path_.empty() && request.has_memory && !request.job.is_pending())
      queue_->submit(request.job, std::make_unique<AnswerJob>(*this, request));
  }
}

void VolumeSender::on_drained(http::Response& response) {
  for (Request& request : requests_)
    request.has_memory = request.has_memory || request.response == &response;
  submit_requests();
  exports_.on_drained(response);
}

void VolumeSender::on_gone(http::Response& response) {
  forget(response);
  exports_.on_gone(response);
}

void VolumeSender::forget(http::Response& response) {
  requests_.remove_if([&](const Request& each) { return each.response == &response; });
}

}  // namespace coracle::nodeapi
