// SPDX-License-Identifier: GPL-2.0-or-later
// Shows in a condition of each Service which nodes hold its pool addresses, as the Nodes report it.
// A write of a Service reaches the flash of every node, so the gap between two holders is not
// written, and an address that keeps moving is written less and less often.
#include "api/conditions.h"
#include "api/network/address_pool.h"
#include "api/skim.h"
#include "base/backoff.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/census.h"
#include "network/api/vip_annotations.h"
#include "network/controller/load_balancer_status.h"
#include "network/controller/rows.h"

namespace coracle::controllers {
namespace {

constexpr std::string_view kAnnouncedCondition = "coracle.io/Announced";
constexpr Duration kHolderGapMax = seconds(15);  // A new holder reports within 10 s.
constexpr Backoff kHolderPause{seconds(1), minutes(5)};
constexpr Duration kHolderStableAfter = minutes(10);

bool may_have_holder(const api::Object& service) {
  return contains(service.text(), api::kPoolCondition) ||
         contains(service.text(), kAnnouncedCondition);
}

std::string_view held_addresses(const api::ObjectRef& node) {
  if (!node) return {};
  return api::skim(node->text(), {"metadata", "annotations", api::kPoolAddressesAnnotation});
}

// A failed holder cannot withdraw its report, so the latest one counts.
std::string_view holder_of(const std::vector<api::ObjectRef>& nodes, std::string_view address) {
  const api::Object* latest = nullptr;
  for (const api::ObjectRef& node : nodes) {
    if (has_word(held_addresses(node), ',', address) &&
        (latest == nullptr || node->version() > latest->version()))
      latest = &*node;
  }
  return latest == nullptr ? std::string_view() : latest->name();
}

void show_holders(const Now& now,
                  const std::vector<api::ObjectRef>& nodes,
                  const Parsed& service,
                  api::Plan& plan) {
  std::string message;
  bool is_held = true;
  for (const Ip& address : api::pool_addresses(service.node)) {
    const std::string_view node = holder_of(nodes, address.text());
    is_held = is_held && !node.empty();
    message += join({message.empty() ? "" : ", ", address.text(), " is held by ",
                     node.empty() ? "no node" : node});
  }
  if (message.empty()) {
    if (remove_service_condition(service.node, kAnnouncedCondition))
      plan.calls.push_back(update_call(service, api::Subresource::kStatus));
    return;
  }
  Memory& memory = now.memories->of(
      {&api::kService, std::string(service.ref->ns()), std::string(service.ref->name())});
  Memory::Failures& gap = memory.failures["gap"];
  if (is_held || gap.times == 0) gap = {now.mono, is_held ? 0 : 1};
  if (api::find_condition(service.node["status"], kAnnouncedCondition)["message"].string() ==
      message)
    return;
  Memory::Failures& moves = memory.failures["moves"];
  if (now.mono - moves.last > kHolderStableAfter) moves.times = 0;
  const Mono due = std::max(moves.last + kHolderPause.after(moves.times),
                            is_held ? now.mono : gap.last + kHolderGapMax);
  if (due > now.mono) {
    plan.again_after = std::min(plan.again_after.value_or(due - now.mono), due - now.mono);
    return;
  }
  moves = {now.mono, moves.times + 1};
  const std::string reason = is_held ? "NodeAssigned" : "NoHolder";
  api::set_condition(service.node["status"],
                     {kAnnouncedCondition, is_held ? "True" : "False", reason, message}, now.wall);
  plan.add(update_call(service, api::Subresource::kStatus),
           {service.ref, !is_held, reason, message, {}});
}

// All Services have one key, so that the Nodes are read once.
Result<api::Plan> plan_holders(const Now& now, const api::Key&) {
  std::vector<api::ObjectRef> nodes;
  for (const auto& [name, known] : now.census.nodes()) {
    const api::ObjectRef node =
        known.ready ? now.state.get(api::kNode, {}, name) : api::ObjectRef();
    if (!held_addresses(node).empty()) nodes.push_back(node);
  }
  api::Plan plan;
  api::for_each(now.state, api::kService, {}, [&](const api::ObjectRef& service) {
    if (may_have_holder(*service) && !service->deleting())
      show_holders(now, nodes, parse(service), plan);
  });
  return plan;
}

bool may_change_holders(const News& change) {
  if (&change.after->kind() == &api::kService) return may_have_holder(*change.after);
  const std::string_view held = held_addresses(change.after);
  return held != held_addresses(change.before) ||
         (!held.empty() && Census::read_before(change).ready != Census::read_after(change).ready);
}

void wake_holders(const News& change, const api::State&, Keys& keys) {
  if (may_change_holders(change)) keys.insert({&api::kService, {}, "holders"});
}

constexpr Watch kHolderWatches[] = {{&api::kService, wake_holders}, {&api::kNode, wake_holders}};

}  // namespace

const Controller kLoadBalancerHolderController{"service-lb-holder-controller", kHolderWatches,
                                               plan_holders, nullptr};

}  // namespace coracle::controllers
