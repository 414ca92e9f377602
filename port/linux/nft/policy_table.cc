// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/policy_table.h"

#include <algorithm>

#include "base/log.h"
#include "port/linux/nft/nft_dump.h"
#include "port/linux/nft/nft_expressions.h"
#include "port/linux/nft/slots.h"

namespace coracle::port_linux {
namespace {

using Elements = std::map<std::string, std::string>;

std::string port_bytes(uint16_t port) {
  return {static_cast<char>(port >> 8), static_cast<char>(port & 0xff)};
}

void add_policy_rule(NftBatch& batch, const std::string& chain, const port::PolicyRule& rule) {
  using Match = port::PolicyRule::Match;
  using Action = port::PolicyRule::Action;
  NftRuleText text(batch, chain.c_str());
  if (rule.match == Match::kSourceSet || rule.match == Match::kSourceRange) text.source_address();
  if (rule.match == Match::kDestinationSet || rule.match == Match::kDestinationRange)
    text.destination_address();
  if (rule.match == Match::kPortSet) text.destination_address().protocol().destination_port();
  if (!rule.set.empty()) text.in_set(rule.set.c_str());
  if (rule.match == Match::kSourceRange || rule.match == Match::kDestinationRange)
    text.between(rule.first.bytes(), rule.last.bytes());
  if (rule.match == Match::kPortRange) {
    text.if_protocol(static_cast<uint8_t>(rule.transport)).destination_port();
    text.between(port_bytes(rule.first_port), port_bytes(rule.last_port));
  }
  if (rule.action == Action::kAccept) text.accept();
  if (rule.action == Action::kJump) text.jump(rule.chain.c_str());
  if (rule.action == Action::kDrop) text.drop();
  batch.add_rule(text.get());
}

void change_elements(NftBatch& batch, const char* set, const Elements& from, const Elements& to) {
  const auto holds = [](const Elements& all, const Elements::value_type& element) {
    const auto found = all.find(element.first);
    return found != all.end() && found->second == element.second;
  };
  for (const auto& element : from) {
    if (!holds(to, element)) batch.delete_element(set, element.first);
  }
  for (const auto& element : to) {
    if (holds(from, element)) continue;
    if (element.second.empty())
      batch.put_element(set, element.first, {});
    else
      batch.put_jump(set, element.first, element.second.c_str());
  }
}

// What is referred to is added before, and deleted after, what refers to it.
void add_difference(NftBatch& batch, const PolicyContent& from, const PolicyContent& to) {
  for (const auto& [name, set] : to.sets) {
    NftSet type = set.type;
    type.name = name.c_str();
    if (!from.sets.contains(name)) batch.add_set(type);
  }
  for (const auto& [name, rules] : to.chains) {
    if (!from.chains.contains(name)) batch.add_chain({name.c_str(), nullptr});
  }
  for (const auto& [name, rules] : from.chains) {
    const auto now = to.chains.find(name);
    if (now == to.chains.end() || now->second != rules) batch.delete_rules(name.c_str());
  }
  for (const auto& [name, rules] : to.chains) {
    const auto old = from.chains.find(name);
    if (old != from.chains.end() && old->second == rules) continue;
    for (const port::PolicyRule& rule : rules)
      add_policy_rule(batch, name, rule);
  }
  const Elements none;
  for (const auto& [name, set] : to.sets) {
    const auto old = from.sets.find(name);
    change_elements(batch, name.c_str(), old == from.sets.end() ? none : old->second.elements,
                    set.elements);
  }
  for (const auto& [name, set] : from.sets) {
    if (!to.sets.contains(name)) batch.delete_set(name.c_str());
  }
  for (const auto& [name, rules] : from.chains) {
    if (!to.chains.contains(name)) batch.delete_chain(name.c_str());
  }
}

}  // namespace

Result<> PolicyTable::replace(const PolicyContent& content) {
  TRY(session_.open());
  if (!is_intact())
    LOG(kWarn, "port: restoring the NetworkPolicy rules after a change by another program");
  is_absent_ = false;
  is_applied_ = false;
  if (!rebuild(content, true)) TRY(rebuild(content, false));
  is_applied_ = true;
  return {};
}

bool PolicyTable::is_intact() {
  return !is_applied_ || session_.is_intact(family_, kPolicyTable);
}

bool PolicyTable::change(const PolicyContent& from, const PolicyContent& to) {
  if (!is_applied_ || !is_intact()) return false;
  NftBatch batch(family_, 0, kPolicyTable);
  add_difference(batch, from, to);
  return batch.empty() || session_.commit(batch).has_value();
}

// As for the Service table, the hooks and the maps that they use stay if they can, so that no
// packet passes between the old table and the new one.
Result<> PolicyTable::rebuild(const PolicyContent& content, bool keeps_hooks) {
  NftBatch batch(family_, 0, kPolicyTable);
  batch.add_table();
  TableContent old;
  if (keeps_hooks) {
    old = TRY(list_table(session_.netlink(), family_, kPolicyTable));
    batch.delete_rules();
  } else {
    batch.delete_table();
    batch.add_table();
  }
  for (const std::string& set : old.sets) {
    if (content.sets.contains(set))
      batch.empty_set(set.c_str());
    else
      batch.delete_set(set.c_str());
  }
  for (const std::string& chain : old.chains) {
    if (std::ranges::none_of(content.hooks,
                             [&](const NftChain& hook) { return chain == hook.name; }))
      batch.delete_chain(chain.c_str());
  }
  for (const NftChain& hook : content.hooks)
    batch.add_chain(hook);
  add_difference(batch, {}, content);
  content.add_fixed_rules(batch, content);
  return session_.commit_whole_table(batch);
}

Result<> PolicyTable::remove() {
  if (is_absent_) return {};
  TRY(session_.open());
  is_applied_ = false;
  TRY(session_.delete_table(family_, kPolicyTable));
  is_absent_ = true;
  return {};
}

}  // namespace coracle::port_linux
