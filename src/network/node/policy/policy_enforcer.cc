// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/policy/policy_enforcer.h"

#include "api/guards.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "base/search.h"

namespace coracle::proxy {
namespace {

constexpr Duration kPausePerAddress = nanoseconds(200'000);
constexpr Duration kEnforceAgain = seconds(5);

NamespacedName namespaced_name(const api::Object& object) {
  return {std::string(object.ns()), std::string(object.name())};
}

// False if the map stays as it was.
template <class Key, class Value>
bool assign_or_erase(std::map<Key, Value>& map, const Key& key, Value value, bool erases) {
  if (erases) return map.erase(key) > 0;
  const auto [at, is_new] = map.try_emplace(key);
  if (!is_new && at->second == value) return false;
  at->second = std::move(value);
  return true;
}

}  // namespace

PolicyEnforcer::PolicyEnforcer(const Context& context, EnforcerOptions options)
    : context_(context),
      options_(std::move(options)),
      retry_(context.clock.timer(*this)) {
  subscription_ += context_.client.subscribe({this, &PolicyEnforcer::on_change});
  if (&context_.peers != &context_.client)
    subscription_ += context_.peers.subscribe({this, &PolicyEnforcer::on_change});
  read_policies();
  context_.clock.at_turn_end(*this);  // also with none: an earlier daemon may have left tables
}

// A damaged policy might have denied anything in its namespace.
void PolicyEnforcer::read_policies() {
  struct Reader final : api::Visitor {
    explicit Reader(PolicyEnforcer& enforcer) : self(enforcer) {}
    bool visit(const api::ObjectRef& policy) override {
      self.policies_[namespaced_name(*policy)] = parse_policy(*policy);
      return true;
    }
    void on_unreadable(std::string_view key) override {
      const api::StoredName policy = api::parse_storage_key(key);
      self.damage_ = api::damaged_guard(api::kNetworkPolicy, key).message;
      self.is_list_known_ = self.is_list_known_ && policy.kind != nullptr;
      if (policy.kind == nullptr) return;
      self.damage_ += ". Until then it isolates all Pods of that namespace";
      self.policies_[{std::string(policy.ns), std::string(policy.name)}] =
          isolating_policy(policy.ns);
    }
    PolicyEnforcer& self;
  };
  policies_.clear();
  damage_.clear();
  is_list_known_ = true;
  Reader reader(*this);
  context_.client.state().list(api::kNetworkPolicy, {}, reader);
}

void PolicyEnforcer::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  const bool is_gone = change.type == api::ChangeType::kDeleted;
  if (&object.kind() == &api::kNetworkPolicy) {
    policies_.erase(namespaced_name(object));
    refused_.erase(namespaced_name(object));
    if (!is_gone) policies_[namespaced_name(object)] = parse_policy(object);
    return context_.clock.at_turn_end(*this);
  }
  if (!has_peers_) return;
  const bool is_relabelled = &object.kind() == &api::kPod && change.before &&
                             api::node_of(object) == options_.node_name &&
                             labels_text(*change.before) != labels_text(object);
  if (take_peer(object, is_gone)) pacer_.request();
  if (is_relabelled) context_.clock.at_turn_end(*this);
}

// True if it makes a difference.
bool PolicyEnforcer::take_peer(const api::Object& object, bool is_gone) {
  if (&object.kind() == &api::kNamespace)
    return assign_or_erase(namespaces_, std::string(object.name()), labels_text(object), is_gone);
  if (&object.kind() != &api::kPod || api::node_of(object) == options_.node_name) return false;
  const bool has_address = !is_gone && contains(object.after_metadata(), "\"podIPs\"");
  return remote_pods_.set(object.key(), has_address ? parse_policy_pod(object) : PolicyPod());
}

bool PolicyEnforcer::load_peers(size_t bytes) {
  const api::State& state = context_.peers.state();
  if (!std::exchange(has_peers_, true)) {
    api::for_each(state, api::kNamespace, {},
                  [this](const api::ObjectRef& each) { take_peer(*each, false); });
    loading_after_ = "";
  }
  if (!loading_after_) return true;
  bytes_to_load_ = bytes;
  const std::string after = *loading_after_;
  if (after.empty() && &context_.peers != &context_.client)
    state.list(api::kPod, {}, *this);
  else
    state.list_after(api::kPod, after, *this);
  if (bytes_to_load_ > 0) loading_after_.reset();
  return !loading_after_;
}

bool PolicyEnforcer::visit(const api::ObjectRef& pod) {
  take_peer(*pod, false);
  loading_after_ = pod->key();
  bytes_to_load_ -= std::min(bytes_to_load_, pod->bytes());
  return bytes_to_load_ > 0;
}

// A server reads whole Pods from its database, which takes too long for one turn.
void PolicyEnforcer::on_turn_end() {
  if (&context_.peers == &context_.client && !policies_.empty() && !load_peers(limits::kSliceBytes))
    return context_.clock.at_turn_end(*this);
  static_cast<void>(sync());
}

// A Pod that ends here is noticed by the removal of its link.
void PolicyEnforcer::repair() {
  if (policies_.empty()) return;
  if (!context_.filter.is_intact() || context_.local.local_pods().size() != local_count_)
    context_.clock.at_turn_end(*this);
}

Result<> PolicyEnforcer::sync() {
  cancel_turn_end();
  retry_->disarm();
  pacer_.pause(kPausePerAddress * static_cast<int64_t>(remote_pods_.members().size()));
  if (!damage_.empty()) read_policies();
  std::string problem = damage_;
  Result<> applied = apply().with("cannot apply the NetworkPolicies");
  if (!applied) problem = applied.error().message;
  if (!applied || !damage_.empty()) retry_->arm(context_.clock.now() + kEnforceAgain);
  if (problem != problem_ && !problem.empty())
    LOG(kError, "proxy: NetworkPolicies are not fully in force", kv("error", problem));
  problem_ = std::move(problem);
  return policies_.empty() && is_list_known_ ? Result<>() : applied;
}

Result<> PolicyEnforcer::apply() {
  if (!is_list_known_) return fail(Code::kCorrupt, damage_);  // The kernel keeps its rules.
  if (policies_.empty()) {
    has_peers_ = false;
    remote_pods_ = {};
    namespaces_.clear();
    return context_.filter.remove();
  }
  load_peers(SIZE_MAX);
  std::vector<PolicyPod> pods;
  port::PodSources sources{options_.link_prefixes, options_.dns.real.address, {}};
  for (LocalPod& each : context_.local.local_pods()) {
    pods.push_back(each.object ? parse_policy_pod(*each.object) : PolicyPod{each.ns, std::nullopt});
    pods.back().addresses = each.addresses;
    sources.addresses[each.link] = std::move(each.addresses);
  }
  local_count_ = pods.size();
  const PolicyInput input{policies_,   pods,         remote_pods_,
                          namespaces_, options_.dns, &context_.client.state()};
  std::set<NamespacedName> refused;
  const auto apply_family = [&](bool is_ip6) {
    CompiledPolicies compiled = compile_policies(input, is_ip6);
    refused.insert(compiled.refused.begin(), compiled.refused.end());
    return context_.filter.apply(std::move(compiled.ruleset), is_ip6);
  };
  Result<> applied = apply_family(false);
  if (options_.has_ip6) {
    Result<> applied6 = apply_family(true).with("IPv6");
    if (applied) applied = std::move(applied6);
  }
  report(std::move(refused));
  // Without this check, a Pod could evade the policies with a forged address.
  Result<> checked = context_.filter.apply(sources).with(
      "checking the Pods' addresses, which needs CONFIG_NF_TABLES_BRIDGE");
  return applied ? checked : applied;
}

void PolicyEnforcer::report(std::set<NamespacedName> refused) {
  for (const NamespacedName& name : refused) {
    if (refused_.contains(name)) continue;
    const std::string message =
        join({"On node ", options_.node_name, " this policy isolates its Pods but allows nothing: ",
              policies_.find(name)->second.is_too_large()
                  ? join({"it exceeds the limit of ", std::to_string(kPolicyEntriesMax),
                          " rules, peers, exceptions and ports"})
                  : join({"it exceeds its namespace's share of the node's limit of ",
                          std::to_string(kPolicyRulesPerNode), " filter rules"})});
    log_unreported("proxy: NetworkPolicy refused",
                   {kv("policy", join({name.first, "/", name.second})), kv("error", message)});
    const api::ObjectRef policy =
        context_.client.state().get(api::kNetworkPolicy, name.first, name.second);
    if (policy && context_.events != nullptr)
      context_.events->warning(*policy, "PolicyTooLarge", message);
  }
  refused_ = std::move(refused);
}

}  // namespace coracle::proxy
