// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/deferred_pods.h"

#include "api/pod/pod_phase.h"
#include "base/bytes.h"

namespace coracle::client {
namespace {

constexpr size_t kUndecidedMax = 128;
constexpr size_t kUndecidedBytesMax = size_t{2} << 20;
// More than a node runs and the cluster keeps of ended Pods together, or none would ever go.
constexpr size_t kHeldMax = 1400;

std::string name_of(std::string_view ns, std::string_view name) {
  return join({ns, "/", name});
}

}  // namespace

bool DeferredPods::defer(const api::Object& pod, size_t held) {
  if ((names_.empty() && has_room(held, 0)) || api::has_a_place(pod)) return false;
  names_.insert(name_of(pod.ns(), pod.name()));
  return true;
}

void DeferredPods::on_taken(const api::Object& pod) {
  const std::string name = name_of(pod.ns(), pod.name());
  names_.erase(name);
  forget_undecided(name);
  if (api::has_a_place(pod) || api::has_ended(pod)) return;
  undecided_[name] = pod.bytes();
  undecided_bytes_ += pod.bytes();
}

void DeferredPods::on_gone(const api::Object& pod) {
  const std::string name = name_of(pod.ns(), pod.name());
  names_.erase(name);
  forget_undecided(name);
}

void DeferredPods::forget_undecided(const std::string& name) {
  if (const auto entry = undecided_.extract(name)) undecided_bytes_ -= entry.mapped();
}

void DeferredPods::drop(const api::Key& pod) {
  names_.erase(name_of(pod.ns, pod.name));
}

bool DeferredPods::contains(std::string_view ns, std::string_view name) const {
  return !names_.empty() && names_.contains(name_of(ns, name));
}

bool DeferredPods::has_room(size_t held, size_t fetching) const {
  return undecided_.size() + fetching < kUndecidedMax && undecided_bytes_ < kUndecidedBytesMax &&
         held + fetching < kHeldMax;
}

// It goes on after the last name while there is one namespace, whose first Pods are being fetched.
std::optional<api::Key> DeferredPods::next() {
  PackedSet::Cursor each = names_.lower_bound(next_namespace_);
  if (!each) each = names_.lower_bound({});
  if (!each) return std::nullopt;
  const std::string ns = each->substr(0, each->find('/'));
  if (after_.starts_with(ns + "/")) {
    if (auto later = names_.lower_bound(after_ + '\0'); later && later->starts_with(ns + "/"))
      each = std::move(later);
  }
  after_ = *each;
  next_namespace_ = ns + static_cast<char>('/' + 1);
  return api::Key{&api::kPod, ns, each->substr(ns.size() + 1)};
}

}  // namespace coracle::client
