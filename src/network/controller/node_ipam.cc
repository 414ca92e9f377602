// SPDX-License-Identifier: GPL-2.0-or-later
// Every Node gets a part of the cluster's pod addresses of its own (upstream
// pkg/controller/nodeipam, RangeAllocator). All Nodes are one key: two plans at once would give the
// same part twice.
#include <algorithm>

#include "api/pod_cidrs.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "base/search.h"
#include "base/sort.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "network/api/added_pod_ranges.h"
#include "network/controller/rows.h"

namespace coracle::controllers {

namespace {

constexpr size_t kNodesAtOnce = 32;  // the rest follows in the next plan

// The parts of one network that are free, in order.
class Parts {
 public:
  explicit Parts(const Cidr& whole)
      : whole_(whole),
        prefix_(api::node_prefix(whole)),
        count_(uint64_t{1} << std::min(prefix_ - whole.prefix, 63)) {}

  bool is_ip6() const { return whole_.is_ip6(); }
  void take(const Cidr& part) {
    if (whole_.contains(part) || part.contains(whole_))
      taken_.emplace_back(part.network(), part.prefix);
  }
  // After the last take().
  std::optional<Cidr> next() {
    if (at_ == 0) sort(taken_);
    while (at_ < count_) {
      const Cidr part = whole_.part(prefix_, at_++);
      // What lies wholly before this part lies before all that follow.
      while (passed_ < taken_.size() && taken_[passed_].address < part.address &&
             !taken_[passed_].contains(part))
        ++passed_;
      if (passed_ == taken_.size() ||
          !(taken_[passed_].contains(part) || part.contains(taken_[passed_])))
        return part;
    }
    return std::nullopt;
  }

 private:
  Cidr whole_;
  uint8_t prefix_;
  uint64_t count_;
  uint64_t at_ = 0;
  std::vector<Cidr> taken_;
  size_t passed_ = 0;
};

std::optional<Cidr> next_part(std::vector<Parts>& networks, bool is_ip6) {
  for (Parts& parts : networks) {
    if (parts.is_ip6() != is_ip6) continue;
    if (const std::optional<Cidr> part = parts.next()) return part;
  }
  return std::nullopt;
}

std::string patch_of(const Networks& part) {
  json::Tree tree;
  const json::Node patch = tree.make_object();
  api::put_pod_cidrs(patch.object("spec"), part);
  return json::write(patch);
}

// A Node that has a part of one family only keeps it so: podCIDRs do not change.
Result<api::Plan> plan_parts(const Now& now, const api::Key&) {
  api::Plan plan;
  const std::optional<Networks> whole = parse_networks(now.pod_cidr);
  if (!whole) return plan;
  std::vector<Parts> networks;
  for (const Cidr& range : api::all_pod_ranges(now.state, *whole))
    networks.emplace_back(range);
  std::vector<api::ObjectRef> bare;
  for (const auto& [name, node] : now.census.nodes()) {
    if (node.part) {
      for (Parts& parts : networks) {
        if (const std::optional<Cidr>& part = node.part->of_family(parts.is_ip6()))
          parts.take(*part);
      }
    } else if (node.exists && bare.size() < kNodesAtOnce) {
      bare.push_back(now.state.get(api::kNode, {}, name));
    }
  }
  for (const api::ObjectRef& node : bare) {
    if (!node || node->deleting()) continue;
    const Networks part{next_part(networks, false), next_part(networks, true)};
    if ((whole->four && !part.four) || (whole->six && !part.six)) {
      plan.notes.push_back({node, true, "CIDRNotAvailable",
                            join({"Node ", node->name(), " status is now: CIDRNotAvailable; no ",
                                  whole->four && !part.four ? "IPv4" : "IPv6",
                                  " range is free: ", api::how_to_add_pod_range(now.state)})});
      continue;
    }
    plan.calls.push_back(merge_patch_call(parse(node), patch_of(part)));
  }
  return plan;
}

// Only a Node without its part, or one that gives its part back, needs an allocation.
void wake_all_nodes(const News& change, const api::State&, Keys& keys) {
  const bool has_part = contains(change.after->text(), "\"podCIDR\":\"");
  if (!has_part || change.type == api::ChangeType::kDeleted) keys.insert({&api::kNode, {}, {}});
}

void wake_by_pod_ranges(const News&, const api::State&, Keys& keys) {
  keys.insert({&api::kNode, {}, {}});
}

constexpr Watch kWatches[] = {{&api::kNode, wake_all_nodes},
                              {&api::kServiceCIDR, wake_by_pod_ranges}};

}  // namespace

const Controller kNodeIpamController{"cidrAllocator", kWatches, plan_parts, nullptr};

}  // namespace coracle::controllers
