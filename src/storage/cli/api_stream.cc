// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/cli/api_stream.h"

#include <utility>

#include "base/bytes.h"

namespace coracle::cli {
namespace {

// Periods are counted because the loop's time stands still while the command waits for a pipe.
constexpr Duration kSilentPeriod = seconds(10);
constexpr int kSilentPeriodsMax = 12;
constexpr size_t kRefusalBytesMax = 64 * 1024;

}  // namespace

Result<> ApiStream::open(const std::string& path, std::string_view upgrade) {
  status_ = 0;
  has_ended_ = false;
  client_ = api_.session().new_client();
  http::Request request = api_.session().new_request(upgrade.empty() ? "GET" : "POST", path);
  if (upgrade.empty()) {
    client_->send(request, *this);
  } else {
    request.headers.push_back({"connection", "Upgrade"});
    request.headers.push_back({"upgrade", std::string(upgrade)});
    client_->upgrade(request, *this, http::IfStalled::kWait);
  }
  const int wanted = upgrade.empty() ? 200 : 101;
  while (status_ != wanted && !has_ended_ && received_.size() < kRefusalBytesMax)
    TRY(wait());
  if (status_ == wanted) return {};
  json::Tree tree;
  const Result<json::Node> refusal = tree.parse(received_);
  return fail(Code::kUnavailable,
              std::string(refusal ? (*refusal)["message"].string() : received_));
}

Result<std::string> ApiStream::read() {
  while (received_.empty() && !has_ended_)
    TRY(wait());
  return std::exchange(received_, {});
}

Result<> ApiStream::write(std::string_view bytes) {
  if (failure_.empty()) client_->write(bytes);
  while (!failure_.empty() || client_->backlog() > 0)
    TRY(wait());
  return {};
}

Result<> ApiStream::wait() {
  if (!failure_.empty()) return fail(Code::kUnavailable, failure_);
  is_waiting_ = true;
  silent_periods_ = 0;
  timer_->arm(api_.machine().clock().now() + kSilentPeriod);
  api_.machine().run();
  timer_->disarm();
  return {};
}

// Other requests run the loop too, and must not be stopped.
void ApiStream::wake() {
  if (std::exchange(is_waiting_, false)) api_.machine().stop();
}

void ApiStream::on_head(int status, const std::vector<http::Header>&) {
  status_ = status;
  wake();
}

void ApiStream::on_body(std::string_view bytes) {
  if (status_ != 101) received_ += bytes;
  wake();
}

void ApiStream::on_end() {
  has_ended_ = true;
  wake();
}

void ApiStream::on_failed(std::string_view why) {
  failure_ = join({"the connection was lost: ", why});
  wake();
}

void ApiStream::on_alarm(port::Timer&) {
  if (++silent_periods_ > kSilentPeriodsMax) return on_failed("nothing has moved for 2 minutes");
  timer_->arm(api_.machine().clock().now() + kSilentPeriod);
}

}  // namespace coracle::cli
