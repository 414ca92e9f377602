// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/free_volumes.h"

#include <algorithm>

#include "api/pod/claims.h"
#include "api/quantity.h"

namespace coracle::scheduler {
namespace {

constexpr size_t kFewVolumes = 64;
constexpr size_t kComparedVolumesMin = 16;  // of one location, unless one has the exact size

// Whether all nodes of the location reach the volume, whatever their other labels are.
bool serves_all_of(const api::VolumeLocation& location, const Volume& volume) {
  return volume.is_anywhere || std::ranges::any_of(volume.terms, [&](const NodeTerm& term) {
           return term.fields.empty() && term.labels.size() == 1 && term.labels[0].op == "In" &&
                  term.labels[0].key == location.label &&
                  std::ranges::count(term.labels[0].values, location.value) > 0;
         });
}

bool is_smaller(const Volume* volume, const Volume* other) {
  return volume != nullptr &&
         (other == nullptr || api::compare_quantities(volume->size, other->size) < 0);
}

}  // namespace

Volume Volume::read(const api::ObjectRef& object, json::Node volume) {
  const json::Node required = volume["spec"]["nodeAffinity"]["required"];
  Volume out{object, std::string(volume["spec"]["capacity"]["storage"].string("0")), !required, {}};
  for (const json::Node term : required["nodeSelectorTerms"])
    out.terms.push_back(read_term(term));
  return out;
}

bool Volume::is_reachable_from(const NodeOffer& node) const {
  return is_anywhere ||
         std::ranges::any_of(terms, [&](const NodeTerm& term) { return term_matches(term, node); });
}

const Volume* smallest_volume(std::span<const Volume> volumes,
                              const NodeOffer& node,
                              std::span<const Volume* const> taken) {
  const Volume* best = nullptr;
  for (const Volume& volume : volumes) {
    const auto is_same = [&volume](const Volume* other) {
      return other != nullptr && other->object->name() == volume.object->name();
    };
    if (is_smaller(&volume, best) && volume.is_reachable_from(node) &&
        std::ranges::none_of(taken, is_same))
      best = &volume;
  }
  return best;
}

const Volume* FreeVolumes::find(const NodeOffer& node, std::span<const Volume* const> taken) {
  if (!groups_) choose_groups();
  const Volume* best = smallest_volume(volumes_at({}), node, taken);
  if (!is_by_location_) return best;
  for (const auto& [label, value] : node.labels) {
    const Volume* found = smallest_volume(volumes_at({label, value}), node, taken);
    if (is_smaller(found, best)) best = found;
  }
  return best;
}

void FreeVolumes::choose_groups() {
  json::Tree tree;
  const json::Node claim = claim_->parse(tree);
  groups_ = api::free_volumes_for(*state_, claim);
  is_by_location_ = api::count_related(*state_, *groups_, kFewVolumes) == kFewVolumes;
  if (is_by_location_) groups_ = api::free_volumes_by_size(claim);
  std::erase_if(*groups_,
                [this](api::Related group) { return api::count_related(*state_, group, 1) == 0; });
}

const std::vector<Volume>& FreeVolumes::volumes_at(const api::VolumeLocation& location) {
  const auto [entry, is_new] = read_.try_emplace(location);
  std::vector<Volume>& volumes = entry->second;
  if (!is_new) return volumes;
  json::Tree claim_tree;
  const json::Node claim = claim_->parse(claim_tree);
  const std::string_view requested = claim["spec"]["resources"]["requests"]["storage"].string("0");
  size_t serving = 0;
  size_t exact = 0;
  const auto needs_more = [&] {
    return !is_by_location_ ||
           (exact < claims_ && serving < std::max(claims_, kComparedVolumesMin));
  };
  const auto add = [&](const api::ObjectRef& object) {
    json::Tree tree;
    const json::Node parsed = object->parse(tree);
    if (!api::is_free_for(*object, parsed, claim)) return true;
    const Volume& volume = volumes.emplace_back(Volume::read(object, parsed));
    if (serves_all_of(location, volume)) {
      ++serving;
      if (api::compare_quantities(volume.size, requested) == 0) ++exact;
    }
    return needs_more();
  };
  for (const api::Related group : *groups_) {
    if (needs_more())
      api::for_each_spread(*state_, is_by_location_ ? api::at_location(group, location) : group,
                           claim_->uid(), add);
  }
  return volumes;
}

}  // namespace coracle::scheduler
