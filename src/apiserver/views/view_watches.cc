// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/views/view_watches.h"

#include "apiserver/views/view_watcher.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/log.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kWatchersPerSlice = 4;
constexpr Duration kSliceInterval = milliseconds(4);
constexpr Duration kUnusedTableLife = minutes(5);
constexpr Duration kTableRetryAfter = minutes(10);
constexpr Duration kRemovalLifeMin = minutes(10);
// For all tables together.
constexpr uint64_t kViewBytesMin = 512 * 1024;
constexpr uint64_t kViewBytesPerNode = 64 * 1024;

}  // namespace

ViewWatches::ViewWatches(port::Clock& clock, store::Store& store, const budget::Budget& budget)
    : clock_(clock),
      store_(store),
      budget_(budget),
      timer_(clock.timer(*this)) {}

ViewWatches::Resource* ViewWatches::resource_of(const api::Kind& kind) {
  for (Resource& each : resources_) {
    if (each.kind == &kind) return &each;
  }
  return nullptr;
}

bool ViewWatches::serves(const api::Kind& kind) {
  const Resource* resource = resource_of(kind);
  return resource != nullptr && clock_.now() >= resource->refused_until;
}

size_t ViewWatches::count() const {
  size_t count = 0;
  for (const Resource& each : resources_)
    count += each.watchers.size();
  return count;
}

void ViewWatches::add(ViewWatcher& watcher) {
  Resource& resource = *resource_of(watcher.kind());
  resource.watchers.emplace(watcher.node(), &watcher);
  watcher.ticket = ++last_ticket_;
  if (resource.table != nullptr) return;
  resource.table = std::make_unique<ViewTable>(watcher.kind());
  resource.loading_after = "";
  schedule();
}

void ViewWatches::remove(ViewWatcher& watcher) {
  Resource& resource = *resource_of(watcher.kind());
  auto found = resource.watchers.lower_bound(watcher.node());
  while (found->second != &watcher)
    ++found;
  resource.watchers.erase(found);
  resource.last_used = clock_.now();
  lists_.erase(watcher.ticket);
  updates_.erase(watcher.ticket);
}

void ViewWatches::enqueue(ViewWatcher& watcher) {
  if (watcher.is_queued || watcher.is_blocked() || resource_of(watcher.kind())->loading_after)
    return;
  watcher.is_queued = true;
  if (!watcher.is_listing()) watcher.ticket = ++last_ticket_;
  (watcher.is_listing() ? lists_ : updates_).emplace(watcher.ticket, &watcher);
  schedule();
}

void ViewWatches::schedule() {
  if (!timer_->armed()) timer_->arm(std::max(clock_.now(), not_before_));
}

void ViewWatches::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  Resource* resource = resource_of(object.kind());
  // Loading begins only after the differences of a snapshot, which all have the same version.
  if (resource == nullptr || resource->table == nullptr || resource->loading_after == "") return;
  if (resource->watchers.empty() && clock_.now() - resource->last_used > kUnusedTableLife)
    return drop(*resource);

  if (&object.kind() == &api::kNode) {
    for (auto [at, end] = resource->watchers.equal_range(object.name()); at != end; ++at)
      at->second->on_own_node_changed();
  }
  if (clock_.now() >= resource->expiry) {
    resource->table->forget_removals(std::exchange(resource->expiring_version, change.version));
    resource->expiry = clock_.now() + kRemovalLifeMin;
  }
  const bool is_deleted = change.type == api::ChangeType::kDeleted;
  if (!resource->table->update(object.key(), is_deleted ? "" : object.text(), change.version))
    return;
  if (const Result<> fits = check_size(); !fits) return refuse(*resource, fits.error());
  for (const auto& [node, watcher] : resource->watchers)
    enqueue(*watcher);
}

Result<> ViewWatches::check_size() {
  uint64_t bytes = 0;
  for (const Resource& each : resources_)
    bytes += each.table == nullptr ? 0 : each.table->bytes();
  if (bytes <= bytes_max_) return {};
  const uint64_t nodes = TRY(store_.count(api::storage_prefix(api::kNode), {}));
  bytes_max_ =
      std::min<uint64_t>(kViewBytesMin + nodes * kViewBytesPerNode, budget_.request_bytes_max / 6);
  if (bytes <= bytes_max_) return {};
  return fail(Code::kTooLarge, join({"the limit is ", std::to_string(bytes_max_ >> 10), " KiB"}));
}

void ViewWatches::refuse(Resource& resource, const Error& why) {
  LOG(kInfo, "apiserver: serving agents without a cache", kv("kind", resource.kind->plural),
      kv("reason", why.message));
  resource.refused_until = clock_.now() + kTableRetryAfter;
  drop(resource);
}

void ViewWatches::drop(Resource& resource) {
  while (!resource.watchers.empty())
    resource.watchers.begin()->second->end();
  resource.table.reset();
  resource.loading_after.reset();
}

void ViewWatches::end_all() {
  for (Resource& each : resources_)
    drop(each);
}

// Each slice reads the newest state, and on_change() updates what was read before.
Result<> ViewWatches::load_slice(Resource& resource) {
  const std::unique_ptr<store::Rows> rows =
      TRY(store_.rows(api::storage_prefix(*resource.kind), resource.loading_after.value_or(""), 0));
  store::Rows::Row row;
  for (size_t bytes = 0; bytes < limits::kSliceBytes; bytes += row.text.size()) {
    if (!TRY(rows->next(row))) {
      resource.loading_after.reset();
      resource.table->mark_compacted(store_.version());
      for (const auto& [node, watcher] : resource.watchers)
        enqueue(*watcher);
      break;
    }
    resource.table->update(row.key, row.text, row.version);
    resource.loading_after = row.key;
  }
  return check_size();
}

void ViewWatches::serve(Queue& queue) {
  size_t bytes = 0;
  for (size_t i = 0; i < kWatchersPerSlice && bytes < limits::kSliceBytes && !queue.empty(); ++i) {
    ViewWatcher& watcher = *queue.begin()->second;
    queue.erase(queue.begin());
    watcher.is_queued = false;
    bytes += watcher.serve(*resource_of(watcher.kind())->table);
  }
}

void ViewWatches::on_alarm(port::Timer&) {
  // The tables must show the store's state. It delivers its changes at the end of this turn.
  if (store_.delivered_version() < store_.version())
    return timer_->arm(clock_.now() + milliseconds(1));

  bool is_loading = false;
  for (Resource& each : resources_) {
    if (!each.loading_after) continue;
    if (const Result<> loaded = load_slice(each); !loaded) refuse(each, loaded.error());
    is_loading = is_loading || each.loading_after;
  }
  serve(updates_);
  serve(lists_);

  timer_->disarm();
  if (count() > kWatchersPerSlice) not_before_ = clock_.now() + kSliceInterval;
  if (is_loading || !updates_.empty() || !lists_.empty()) schedule();
}

}  // namespace coracle::apiserver
