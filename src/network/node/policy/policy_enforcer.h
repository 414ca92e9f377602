// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the kernel's NetworkPolicy rules as the API wants them. While the cluster has no policy it
// holds no Pods, no tables and no timer.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "api/client.h"
#include "api/event_recorder.h"
#include "api/pacer.h"
#include "network/node/policy/policy_compiler.h"
#include "network/node/proxy/local_pods.h"
#include "port/clock.h"

namespace coracle::proxy {

struct EnforcerOptions {
  std::string node_name;
  std::vector<std::string> link_prefixes;
  ClusterDns dns;  // its real address is the Pods' gateway
  bool has_ip6 = false;
};

class PolicyEnforcer final : api::Visitor, port::TurnEnd, port::Alarm {
 public:
  struct Context {
    api::Client& client;  // has the NetworkPolicies and this node's Pods
    api::Client& peers;   // has all Pods and Namespaces while a policy exists; may be `client`
    const LocalPods& local;
    port::Clock& clock;
    port::PolicyFilter& filter;
    api::EventRecorder* events = nullptr;  // for policies that are refused
  };

  // Reads the policies, and applies them at the end of the turn.
  PolicyEnforcer(const Context& context, EnforcerOptions options);
  PolicyEnforcer(const PolicyEnforcer&) = delete;
  PolicyEnforcer& operator=(const PolicyEnforcer&) = delete;

  // Applies everything now, as before a Pod is connected. An error: policies are not in force.
  Result<> sync();
  void repair();                                           // links or nftables have changed
  const std::string& problem() const { return problem_; }  // empty: none

 private:
  void on_change(const api::Change& change);
  void on_turn_end() override;
  bool visit(const api::ObjectRef& pod) override;
  void on_alarm(port::Timer&) override { static_cast<void>(sync()); }
  void read_policies();
  bool load_peers(size_t bytes);  // False: more than so many remain to be read.
  bool take_peer(const api::Object& object, bool is_gone);
  Result<> apply();
  void report(std::set<NamespacedName> refused);

  Context context_;
  const EnforcerOptions options_;
  std::map<NamespacedName, NetworkPolicy> policies_;
  std::string damage_;         // names a policy that cannot be read
  bool is_list_known_ = true;  // The names of all policies are known.
  RemotePods remote_pods_;
  std::map<std::string, std::string> namespaces_;
  bool has_peers_ = false;                    // the two above follow changes
  std::optional<std::string> loading_after_;  // the key of the last Pod that was read
  size_t bytes_to_load_ = 0;
  size_t local_count_ = 0;            // as applied
  std::set<NamespacedName> refused_;  // as reported
  std::string problem_;
  api::Pacer pacer_{context_.clock, *this};  // for changes of peers
  std::unique_ptr<port::Timer> retry_;
  Handle subscription_;
};

}  // namespace coracle::proxy
