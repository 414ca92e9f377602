// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/transfers/transfers.h"

#include <utility>

#include "base/limits.h"
#include "base/log.h"

namespace coracle::nodeapi {

class Transfers::ReadJob final : public port::Job {
 public:
  ReadJob(Transfers& owner, http::Response& response, std::unique_ptr<node::ByteSource> source)
      : Job(port::IfCancelled::kSkip),
        owner_(owner),
        response_(response),
        source_(std::move(source)) {}

  void run() override {
    constexpr size_t kChunkBytes = 128 * 1024;
    chunk_.resize(kChunkBytes);
    size_t filled = 0;
    do {
      got_ = source_->read(chunk_.data() + filled, chunk_.size() - filled);
      filled += got_ ? *got_ : 0;
    } while (got_ && *got_ > 0 && filled < chunk_.size());
    chunk_.resize(filled);
  }

 private:
  void done() override {
    if (const size_t held = source_->memory_bytes()) response_.hold(held);
    if (!chunk_.empty()) response_.write(chunk_);
    if (got_ && *got_ > 0) return owner_.begin(response_, std::move(source_));
    owner_.transfers_.erase(&response_);
    if (got_) return response_.finish();
    LOG(kWarn, "nodeapi: cannot send a file", kv("error", got_.error().message));
    owner_.last_error_ = got_.error().message;
    response_.abort();
  }

  Transfers& owner_;
  http::Response& response_;
  std::unique_ptr<node::ByteSource> source_;
  std::string chunk_;
  Result<size_t> got_{size_t{0}};
};

void Transfers::begin(http::Response& response, std::unique_ptr<node::ByteSource> source) {
  transfers_[&response].source = std::move(source);
  on_drained(response);
}

void Transfers::on_drained(http::Response& response) {
  const auto found = transfers_.find(&response);
  if (found == transfers_.end() || found->second.source == nullptr ||
      response.backlog() >= limits::kSendBufferBytesMax)
    return;
  job_queue_.submit(found->second.jobs,
                    std::make_unique<ReadJob>(*this, response, std::move(found->second.source)));
}

}  // namespace coracle::nodeapi
