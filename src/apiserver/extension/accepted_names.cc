// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/extension/accepted_names.h"

#include <algorithm>
#include <functional>

#include "base/bytes.h"
#include "json/writer.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kSingleNames[] = {"plural", "singular", "kind", "listKind"};

size_t hash_of_name(std::string_view group, json::Node names, std::string_view member) {
  return std::hash<std::string>()(join({group, "/", member, "/", names[member].string()}));
}

std::string_view shared_name(json::Node wanted, json::Node accepted) {
  std::string_view common;
  for (const std::string_view member : kSingleNames) {
    const std::string_view name = wanted[member].string();
    if (!name.empty() && accepted[member].string() == name) common = name;
  }
  std::set<std::string_view> short_names;
  for (const json::Node name : accepted["shortNames"])
    short_names.insert(name.string());
  for (const json::Node name : wanted["shortNames"]) {
    if (short_names.contains(name.string())) common = name.string();
  }
  return common;
}

}  // namespace

void AcceptedNames::accept(json::Node definition) {
  release(definition);
  const std::string group(definition["spec"]["group"].string());
  const json::Node names = definition["status"]["acceptedNames"];
  Names& own = by_group_[group][std::string(definition["metadata"]["name"].string())];
  own.text = json::write(names);
  for (const std::string_view member : kSingleNames)
    hashes_.insert(own.hashes.emplace_back(hash_of_name(group, names, member)));
}

void AcceptedNames::release(json::Node definition) {
  const auto group = by_group_.find(definition["spec"]["group"].string());
  if (group == by_group_.end()) return;
  const auto own = group->second.find(definition["metadata"]["name"].string());
  if (own == group->second.end()) return;
  for (const size_t hash : own->second.hashes)
    hashes_.erase(hashes_.find(hash));
  group->second.erase(own);
  if (group->second.empty()) by_group_.erase(group);
}

bool AcceptedNames::may_conflict(std::string_view group, json::Node names) const {
  return names["shortNames"] || std::ranges::any_of(kSingleNames, [&](std::string_view member) {
           return hashes_.contains(hash_of_name(group, names, member));
         });
}

std::string AcceptedNames::taken(json::Node definition) const {
  const json::Node names = definition["spec"]["names"];
  const auto group = by_group_.find(definition["spec"]["group"].string());
  if (group == by_group_.end() || !may_conflict(group->first, names)) return {};
  const auto own = group->second.find(definition["metadata"]["name"].string());
  if (own != group->second.end() && own->second.text == json::write(names)) return {};
  for (auto other = group->second.begin(); other != group->second.end(); ++other) {
    json::Tree tree;
    if (other == own || !tree.parse(other->second.text)) continue;
    const std::string_view common = shared_name(names, tree.root());
    if (!common.empty()) return std::string(common);
  }
  return {};
}

}  // namespace coracle::apiserver
