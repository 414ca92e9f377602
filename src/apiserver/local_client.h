// SPDX-License-Identifier: GPL-2.0-or-later
// LocalClient: how a component in this process writes and reads. Each has its own user; its calls
// pass the pipeline from authorization on. Answers come at the end of a turn, never from inside
// submit().
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apiserver/node_state.h"
#include "apiserver/server.h"
#include "manifests/api/applier.h"

namespace coracle::apiserver {

struct LocalUser {
  std::string name;                 // "system:kube-controller-manager", "system:node:gw1"
  std::vector<std::string> groups;  // "system:nodes"; system:authenticated is added
  bool for_leader = false;          // what it plans is void once another member leads
};

class LocalClient final : public api::ApplyingClient {
 public:
  LocalClient(ApiServer& server, LocalUser user);
  ~LocalClient();
  LocalClient(const LocalClient&) = delete;
  LocalClient& operator=(const LocalClient&) = delete;

  void show_only_pods_of(std::string node);  // see node_state.h

  const api::State& state() const override;
  Handle subscribe(api::ChangeCallback on_change) override;
  Handle submit(api::Call call, api::AnswerCallback done) override;
  Handle apply(api::Call call, std::string field_manager, api::AnswerCallback done) override;
  Handle try_replacement(api::Call call, api::AnswerCallback done) override;

 private:
  class Calls;
  std::unique_ptr<Calls> calls_;
  std::optional<NodeState> node_state_;
};

}  // namespace coracle::apiserver
