// SPDX-License-Identifier: GPL-2.0-or-later
// Group versions that other servers answer for, as APIServices say: asked now and then whether they
// are there and what they serve, listed in discovery, and handed every request of theirs. Every
// server of the cluster asks for itself; the leader notes the condition Available.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "apiserver/exchange.h"

namespace coracle::apiserver {

class Aggregation final : port::Alarm {
 public:
  explicit Aggregation(store::Store& store);
  ~Aggregation();
  Aggregation(const Aggregation&) = delete;
  Aggregation& operator=(const Aggregation&) = delete;

  void start(Parts& parts);
  // Whether a path leads to somebody else.
  bool serves(std::string_view path) const { return find(path) != nullptr; }
  Result<Next> forward(Parts& parts, Exchange& exchange);

 private:
  class Remote;
  Remote* find(std::string_view path) const;
  void on_change(const api::Change& change);
  void on_alarm(port::Timer& timer) override;
  void take(const api::ObjectRef& service);
  void drop(std::string_view name);
  void tell_discovery();
  void wake(Mono at);

  store::Store& store_;
  Parts* parts_ = nullptr;
  std::unique_ptr<port::Timer> timer_;  // only while there are any
  std::vector<std::unique_ptr<Remote>> remotes_;
  Handle subscription_;
};

// The APIService of a group version that this server answers for, as upstream registers it.
std::string local_api_service(std::string_view group, std::string_view version);
// What extension API servers read to know us (kube-system/extension-apiserver-authentication).
std::string authentication_map(std::string_view authority_pem);

}  // namespace coracle::apiserver
