// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/node_client.h"

#include "backup/controller/node_link.h"
#include "base/backoff.h"
#include "base/error_reason.h"

namespace coracle::backup {
namespace {

constexpr Duration kLinkOutageMax = minutes(2);
constexpr Duration kLinkRetry = seconds(1);

}  // namespace

Result<> NodeClient::begin(Step step, std::string_view arguments) {
  request_.clear();
  for (const uint64_t number : {session_, sequence_++, uint64_t{static_cast<uint8_t>(step)}})
    put_u64(request_, number);
  return host_.send_to_node(task_, request_.append(arguments));
}

Result<std::string> NodeClient::finish() {
  Backoff pause(milliseconds(1), milliseconds(100));
  Mono last_contact = job_.now();
  while (true) {
    Result<std::optional<std::string>> reply = host_.take_node_reply();
    if (reply && !*reply) {
      TRY(job_.wait(pause.next(std::clamp(Duration{(job_.now() - last_contact).ns / 8},
                                          milliseconds(1), milliseconds(100)))));
      TRY(interlude_.run_urgent_tasks());
      continue;
    }
    if (reply && reply.value()->starts_with('\1')) {
      request_.clear();
      return std::move(reply.value()->erase(0, 1));
    }
    const bool may_pass = !reply && sequence_ > 1 && has_reason(reply.error(), kLinkFailed) &&
                          job_.now() - last_contact < kLinkOutageMax;
    has_failed_ = !reply && !may_pass;
    if (has_failed_) return std::move(reply).error();
    if (reply) last_contact = job_.now();
    if (!reply) TRY(job_.wait(kLinkRetry));
    TRY(host_.send_to_node(task_, request_));
  }
}

Result<std::string> NodeClient::call(Step step, std::string_view arguments) {
  TRY(begin(step, arguments));
  return finish();
}

void NodeClient::commit(std::string_view arguments) {
  if (!has_failed_ && (request_.empty() || finish()))
    static_cast<void>(call(Step::kCommit, arguments));
}

}  // namespace coracle::backup
