// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/skim.h"

#include <algorithm>

#include "api/apply/unmanaged.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"

namespace coracle::controllers {

namespace {

std::string_view part(const api::Object& object, std::initializer_list<std::string_view> path) {
  return api::skim_value(object.text(), path);
}

// Two objects in any of these members.
bool differ(std::string_view before,
            std::string_view after,
            std::initializer_list<std::string_view> members) {
  return before != after && std::ranges::any_of(members, [&](std::string_view member) {
           return api::skim_value(before, {member}) != api::skim_value(after, {member});
         });
}

// The condition Ready as the status of a pod says it; empty if it does not.
std::string_view readiness(std::string_view status) {
  api::Skimmer skimmer(status);
  if (!skimmer.enter("conditions") || !skimmer.take('[')) return {};
  do {
    const std::string_view condition = skimmer.take_value();
    if (api::skim(condition, {"type"}) == "Ready") return condition;
  } while (skimmer.take(','));
  return {};
}

}  // namespace

json::Node parse_head(const api::Object& object, json::Tree& tree) {
  const std::string_view metadata = part(object, {"metadata"});
  return api::parse_unmanaged(join({R"({"metadata":)", metadata.empty() ? "{}" : metadata, "}"}),
                              tree);
}

bool has_same_owners(const api::Object& before, const api::Object& after) {
  return part(before, {"metadata", "ownerReferences"}) ==
         part(after, {"metadata", "ownerReferences"});
}

bool has_same_labels(const api::Object& before, const api::Object& after) {
  return part(before, {"metadata", "labels"}) == part(after, {"metadata", "labels"});
}

bool matches_labels(const api::LabelSelector& selector, const api::Object& object) {
  json::Tree tree;
  return selector.matches(api::parse_part(object, {"metadata", "labels"}, tree));
}

bool is_news_of_pod(const api::Change& change) {
  if (change.type != api::ChangeType::kModified || !change.before) return true;
  const api::Object& before = *change.before;
  const api::Object& after = *change.after;
  if (differ(part(before, {"metadata"}), part(after, {"metadata"}),
             {"labels", "ownerReferences", "deletionTimestamp"}))
    return true;
  const std::string_view old_status = part(before, {"status"});
  const std::string_view status = part(after, {"status"});
  return differ(old_status, status, {"phase", "podIP", "podIPs"}) ||
         readiness(old_status) != readiness(status);
}

}  // namespace coracle::controllers
