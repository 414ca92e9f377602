// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/node_link.h"

#include "api/conditions.h"
#include "base/error_reason.h"
#include "client/answer.h"

namespace coracle::backup {
namespace {

constexpr Duration kCheckNodeAfter = seconds(10);  // of silence

bool is_node_lost(const api::State& state, std::string_view name) {
  const api::ObjectRef node = state.get(api::kNode, {}, name);
  json::Tree tree;
  return !node ||
         api::find_condition(node->parse(tree)["status"], "Ready")["status"].string() == "Unknown";
}

}  // namespace

void NodeLink::send(const std::string& node,
                    bool is_own,
                    std::string_view volume,
                    std::string request) {
  own_request_.cancel();
  if (node != node_ || !is_idle_) client_.reset();
  node_ = node;
  is_idle_ = false;
  reply_.reset();
  body_.clear();
  last_heard_ = clock_.now();
  Result<> sent = is_own && own_ != nullptr ? send_in_process(request)
                                            : send_over_network(volume, std::move(request));
  if (!sent) reply_ = std::move(sent).error();
}

Result<> NodeLink::send_in_process(std::string_view request) {
  own_request_ = TRY(
      own_->submit(request, [this](Result<std::string>&& reply) { reply_ = std::move(reply); }));
  return {};
}

Result<> NodeLink::send_over_network(std::string_view volume, std::string request) {
  if (client_ == nullptr) {
    const streams::Agent agent = TRY(agents_.agent_at(node_));
    client_ = std::make_unique<http::Client>(clock_, agents_.network_to(node_), agent.endpoint,
                                             agent.tls);
    client_->repeat_all();
  }
  http::Request message;
  message.method = "POST";
  message.path = join({api::kVolumesPath, volume, "/", kBackupRequest});
  message.body = std::move(request);
  client_->send(message, *this);
  return {};
}

Result<std::optional<std::string>> NodeLink::take_reply() {
  if (reply_) return std::optional(TRY(*std::exchange(reply_, std::nullopt)));
  if (clock_.now() - last_heard_ > kCheckNodeAfter && is_node_lost(state_, node_))
    return fail(Code::kUnavailable,
                join({"cannot read it from its node: ", node_, " is not ready"}));
  return std::optional<std::string>();
}

void NodeLink::on_body(std::string_view bytes) {
  last_heard_ = clock_.now();
  if (body_.size() + bytes.size() <= kReplyBytesMax) {
    body_ += bytes;
    return;
  }
  client_->close();
  reply_ = fail(Code::kTooLarge, join({"the reply of node ", node_, " is too large"}));
}

void NodeLink::on_end() {
  is_idle_ = true;
  if (status_ == 200) {
    reply_ = std::exchange(body_, {});
    return;
  }
  Error error = client::read_error(status_, body_);
  if (status_ == 404 && !has_reason(error, kBackupFailed))
    error.message = join({"node ", node_, " cannot take this kind of backup; upgrade it"});
  reply_ = std::move(error);
}

void NodeLink::on_failed(std::string_view why) {
  Error error = fail(Code::kUnavailable, join({"cannot read it from its node: ", why}));
  reply_ =
      is_node_lost(state_, node_) ? std::move(error) : with_reason(std::move(error), kLinkFailed);
}

}  // namespace coracle::backup
