// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join/key_handler.h"

#include "base/log.h"
#include "base/log_problems.h"
#include "cluster/join/join_site.h"
#include "cluster/join/key_repair.h"
#include "cluster/status_answer.h"

namespace coracle::cluster {

Result<std::string> KeyHandler::make_answer(std::string_view body) {
  json::Tree tree;
  const json::Node parsed = TRY(tree.parse(body));
  const KeyRequest asked = TRY(read_key_request(parsed, identity_));
  if (servers_ == nullptr) return fail(Code::kForbidden, "this server has no other members");
  const std::string welcome = TRY(servers_->welcome_of(asked.cluster, asked.member));
  return key_answer(asked, welcome, random_);
}

void KeyHandler::handle(const http::Request& request, http::Response& response) {
  const Result<std::string> answer = make_answer(request.body);
  if (!answer) {
    gate_.count_failure(request.peer_address);
    log_unreported("cluster: request for the keys refused",
                   {kv("from", request.peer_address), kv("error", answer.error().message)});
    return answer_status(response, answer.error());
  }
  LOG(kWarn, "cluster: sent the keys to a member with a damaged key file",
      kv("to", request.peer_address));
  response.answer(200, "application/json", *answer);
}

}  // namespace coracle::cluster
