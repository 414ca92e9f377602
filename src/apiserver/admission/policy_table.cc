// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/policy_table.h"

#include "api/guards.h"
#include "api/quarantine/quarantine.h"
#include "api/skim.h"
#include "base/search.h"

namespace coracle::apiserver {
namespace {

bool may_deny(const api::Object& binding) {
  const std::string_view actions = api::skim_value(binding.text(), {"spec", "validationActions"});
  return actions.empty() || contains(actions, "\"Deny\"");
}

std::string_view policy_name_of(const api::Object& binding) {
  return api::skim(binding.text(), {"spec", "policyName"});
}

}  // namespace

ParsedPolicy::ParsedPolicy(api::ObjectRef policy)
    : object(std::move(policy)),
      spec(api::parse_part(*object, {"spec"}, tree)) {}

BoundPolicy::BoundPolicy(std::shared_ptr<ParsedPolicy> policy, api::ObjectRef its_binding)
    : parsed(std::move(policy)),
      binding(std::move(its_binding)),
      bound(api::parse_part(*binding, {"spec"}, tree)) {}

void PolicyTable::read_all() {
  usable_ = {};
  in_force_.clear();
  named_.clear();
  Result<> listed = api::for_each_guard(state_, binding_kind_, {},
                                        [this](const api::ObjectRef& binding) { add(binding); });
  if (!listed) usable_ = std::move(listed);
}

void PolicyTable::see(const api::Change& change) {
  const api::Kind* kind = &change.after->kind();
  if (kind != &policy_kind_ && kind != &binding_kind_) return;
  const bool is_deleted = change.type == api::ChangeType::kDeleted;
  const bool replaces_damaged = change.type != api::ChangeType::kAdded && !change.before;
  if (!usable_ || replaces_damaged) return read_all();
  if (kind == &policy_kind_) return read_policy_again(change.after->name());
  if (change.before) remove(*change.before);
  if (!is_deleted) add(change.after);
}

// Another server may have repaired the object meanwhile.
Result<> PolicyTable::check_usable() {
  if (!usable_) read_all();
  return usable_;
}

void PolicyTable::add(const api::ObjectRef& binding) {
  const std::string_view policy_name = policy_name_of(*binding);
  Named& named = named_[std::string(policy_name)];
  named.bindings.emplace(binding->name());
  in_force_.erase(std::string(binding->name()));
  Result<> bound = bind(binding, policy_name, named);
  if (!bound && may_deny(*binding)) usable_ = std::move(bound);
}

void PolicyTable::remove(const api::Object& binding) {
  const std::string name(binding.name());
  in_force_.erase(name);
  const auto named = named_.find(policy_name_of(binding));
  if (named == named_.end()) return;
  named->second.bindings.erase(name);
  if (named->second.bindings.empty()) named_.erase(named);
}

void PolicyTable::read_policy_again(std::string_view name) {
  const auto named = named_.find(name);
  if (named == named_.end()) return;
  const std::set<std::string> bindings = std::move(named->second.bindings);
  named_.erase(named);
  for (const std::string& each : bindings) {
    in_force_.erase(each);
    const Result<api::ObjectRef> binding = api::find_guard(state_, binding_kind_, {}, each);
    if (!binding) usable_ = binding.error();
    if (binding && *binding) add(*binding);
  }
}

Result<> PolicyTable::bind(const api::ObjectRef& binding,
                           std::string_view policy_name,
                           Named& named) {
  std::shared_ptr<ParsedPolicy> parsed = named.parsed.lock();
  if (parsed == nullptr) {
    const api::ObjectRef policy = TRY(api::find_guard(state_, policy_kind_, {}, policy_name));
    if (!policy) return {};
    const api::ObjectWork work("apiserver", *policy);
    if (work.is_quarantined()) return api::quarantined_guard(*policy);
    named.parsed = parsed = std::make_shared<ParsedPolicy>(policy);
  }
  in_force_.try_emplace(std::string(binding->name()), std::move(parsed), binding);
  return {};
}

}  // namespace coracle::apiserver
