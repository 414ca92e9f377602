// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/quota_sums.h"

#include <algorithm>

#include "api/quantity.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/sort.h"

namespace coracle::controllers {
namespace {

constexpr size_t kTalliesMax = 128;
constexpr size_t kKeptSpecBytesMax = 4096;
constexpr size_t kFewBytes = limits::kSliceBytes / 4;  // are read again for each plan
constexpr size_t kBytesPerSlice = 4 * limits::kSliceBytes;
constexpr size_t kCostPerObjectMin = kBytesPerSlice / 128;

std::string_view spec_of(const api::Object& quota) {
  return api::skim_value(quota.text(), {"spec"});
}

}  // namespace

class QuotaSums::Tally final : api::Visitor {
 public:
  Tally(const api::Object& quota, Wall now) : ns_(quota.ns()), spec_(spec_of(quota)), began_(now) {
    static_cast<void>(tree_.parse(join({R"({"spec":)", spec_.empty() ? "{}" : spec_, "}"})));
  }

  bool is_valid_for(const api::Object& quota, Wall now) const {
    return spec_ == spec_of(quota) &&
           (!is_complete() || (is_exact_ && (!sum_.next_end || now < *sum_.next_end)));
  }
  bool is_complete() const { return after_ == kAfterAll; }
  bool is_worth_keeping() const {
    return !is_complete() || (is_exact_ && total_bytes_ > kFewBytes);
  }
  const Sum& sum() const { return sum_; }

  void read(const api::State& state, size_t bytes) {
    bytes_left_ = bytes;
    for (const api::Kind* kind : counted_kinds()) {
      prefix_ = join({api::storage_prefix(*kind), ns_, "/"});
      if (after_ > prefix_ && !after_.starts_with(prefix_)) continue;
      state.list_after(*kind, std::string(std::max(after_, prefix_)), *this);
      if (bytes_left_ == 0) break;
    }
    if (bytes_left_ > 0) after_ = kAfterAll;
    read_at_[after_] = state.version();
  }

  // The state shows a change before the feed brings it, so a slice may have counted it already.
  void see(const api::Change& change) {
    const api::Object& object = *change.after;
    if (!api::quota_counts(tree_.root()["spec"]["hard"], object.kind())) return;
    if (change.type == api::ChangeType::kModified && !api::quota_reads_content(object.kind()))
      return;
    if (change.version > read_at_.rbegin()->second) read_at_ = {{after_, 0}};
    const auto slice = read_at_.lower_bound(object.key());
    if (slice == read_at_.end() || change.version <= slice->second) return;
    if (change.type != api::ChangeType::kAdded) add(change.before ? *change.before : object, -1);
    if (change.type != api::ChangeType::kDeleted) add(object, 1);
  }

 private:
  static constexpr std::string_view kAfterAll = "\xff";

  // In the order of their storage keys.
  std::vector<const api::Kind*> counted_kinds() const {
    std::vector<const api::Kind*> kinds;
    for (const api::Kind* kind : api::all_kinds()) {
      if (kind->namespaced && api::quota_counts(tree_.root()["spec"]["hard"], *kind))
        kinds.push_back(kind);
    }
    sort(kinds, [](const api::Kind* a, const api::Kind* b) {
      return api::storage_prefix(*a) < api::storage_prefix(*b);
    });
    return kinds;
  }

  bool visit(const api::ObjectRef& object) override {
    if (object->ns() != ns_) return false;
    add(*object, 1);
    after_ = object->key();
    total_bytes_ += object->bytes();
    bytes_left_ -= std::min(bytes_left_, std::max(object->bytes(), kCostPerObjectMin));
    return bytes_left_ > 0;
  }
  void on_unreadable(std::string_view) override { is_exact_ = false; }

  // A Pod is judged by the time at which the tally began, so that it leaves as much as it brought.
  void add(const api::Object& object, int64_t sign) {
    json::Tree tree;
    const api::Kind& kind = object.kind();
    const json::Node content = api::quota_reads_content(kind) ? object.parse(tree) : json::Node();
    if (const auto end = &kind == &api::kPod ? api::quota_lets_go(content) : std::nullopt) {
      if (*end <= began_)
        content.object("status").set("phase", "Failed");
      else
        sum_.next_end = std::min(sum_.next_end.value_or(*end), *end);
    }
    if (!api::quota_covers(tree_.root(), kind, content)) return;
    api::QuotaUsage own;
    api::add_quota_usage(kind, content, own);
    for (const json::Node limit : tree_.root()["spec"]["hard"]) {
      const auto amount = own.find(limit.key());
      if (amount == own.end()) continue;
      int64_t& total = sum_.usage[amount->first];
      total = sign > 0 ? api::capped_sum(total, amount->second) : total - amount->second;
      is_exact_ = is_exact_ && total >= 0 && total < INT64_MAX / 2;
    }
  }

  const std::string ns_;
  const std::string spec_;
  const Wall began_;
  json::Tree tree_;  // a quota with that spec
  Sum sum_;
  std::string prefix_;
  std::string after_;                        // the storage key up to which objects are counted
  std::map<std::string, uint64_t> read_at_;  // where each slice ended, and the state's version then
  size_t bytes_left_ = 0;
  size_t total_bytes_ = 0;
  bool is_exact_ = true;  // Subtracting from it gives the right result.
};

QuotaSums::QuotaSums() = default;
QuotaSums::~QuotaSums() = default;

void QuotaSums::clear() {
  tallies_.clear();
}

std::optional<QuotaSums::Sum> QuotaSums::sum_of(const api::State& state,
                                                const api::Object& quota,
                                                Wall now) {
  const auto entry =
      tallies_.try_emplace({std::string(quota.ns()), std::string(quota.name())}).first;
  std::unique_ptr<Tally>& tally = entry->second;
  if (tally == nullptr || !tally->is_valid_for(quota, now))
    tally = std::make_unique<Tally>(quota, now);
  const bool has_room =
      tallies_.size() <= kTalliesMax && spec_of(quota).size() <= kKeptSpecBytesMax;
  if (!tally->is_complete()) tally->read(state, has_room ? kBytesPerSlice : SIZE_MAX);
  std::optional<Sum> sum;
  if (tally->is_complete()) sum = tally->sum();
  if (!has_room || !tally->is_worth_keeping()) tallies_.erase(entry);
  return sum;
}

void QuotaSums::see(const api::Change& change) {
  if (tallies_.empty()) return;
  const std::string ns(change.after->ns());
  if (&change.after->kind() == &api::kResourceQuota && change.type == api::ChangeType::kDeleted)
    tallies_.erase({ns, std::string(change.after->name())});
  for (auto each = tallies_.lower_bound({ns, {}});
       each != tallies_.end() && each->first.first == ns; ++each)
    each->second->see(change);
}

}  // namespace coracle::controllers
