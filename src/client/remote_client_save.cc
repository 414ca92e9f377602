// SPDX-License-Identifier: GPL-2.0-or-later
// When a RemoteClient writes its offline cache.
#include <algorithm>
#include <utility>

#include "api/device/kinds.h"
#include "api/network/attachments.h"
#include "api/network/pod_encryption.h"
#include "api/pod/image_policy.h"
#include "base/bytes.h"
#include "base/log.h"
#include "client/memory.h"
#include "client/remote_client.h"
#include "port/erase.h"
#include "port/save.h"

namespace coracle::client {
namespace {

constexpr Duration kSaveSoon = milliseconds(200);  // what decides about Pods
constexpr Duration kSaveLater = seconds(60);
constexpr Duration kSaveAgain = seconds(10);  // where the disk had no room

}  // namespace

void RemoteClient::plan_save(const api::Change& change) {
  const api::Kind& kind = change.after->kind();
  if (&kind == &api::kLease || &kind == &api::kResourceSlice || options_.memory_path.empty())
    return;
  if (&kind == &api::kPod && unsaved_pods_.take(change, ports_.clock.now())) {
    if (const std::optional<Mono> due = unsaved_pods_.due()) save_.save_by(*due);
    return;
  }
  if ((&kind == &api::kSecret || &kind == &api::kConfigMap || api::is_attachment_kind(kind)) &&
      !is_needed_offline(*change.after))
    return;
  const bool soon = &kind == &api::kPod || &kind == &api::kSecret || &kind == &api::kConfigMap ||
                    &kind == &api::kPersistentVolumeClaim || &kind == &api::kNetworkPolicy ||
                    &kind == &api::kResourceClaimKind || api::is_attachment_kind(kind) ||
                    (&kind == &api::kNode && (change.after->name() == options_.node_name ||
                                              api::changes_encryption(change)));
  if (&kind == &api::kPod || &kind == &api::kNode) {
    if (is_same_work(change)) return;
  }
  is_save_needed_ = true;
  save_.save_within(soon ? kSaveSoon : kSaveLater);
}

// For a Pod that is still held, the object is saved when that Pod is.
bool RemoteClient::is_needed_offline(const api::Object& object) const {
  if (api::is_image_policy(object)) return true;
  const api::Key key = api::key_of(object);
  return std::ranges::any_of(needs_.by_pod(), [&](const auto& pod) {
    return pod.second.contains(key) && !unsaved_pods_.contains(pod.first) &&
           cache_.get(api::kPod, pod.first.first, pod.first.second);
  });
}

// It holds the Secrets of the node's Pods. The queue runs this after a save that is under way.
void RemoteClient::erase_saved_cache() {
  if (options_.memory_path.empty()) return;
  saved_sum_ = 0;
  const auto erase = [&disk = ports_.disk, path = options_.memory_path] {
    return port::erase_file(disk, path);
  };
  const auto report = [](const Result<>& erased) {
    LOG(kWarn, "client: this node is revoked, so its offline cache is erased",
        kv("outcome", erased ? "done" : erased.error().message));
  };
  ports_.job_queue.submit(erasing_, port::make_job(port::IfCancelled::kRun, erase, report));
}

void RemoteClient::save() {
  if (is_revoked_) return;
  // Before the first list is whole it would forget what it knows.
  // One at a time: the disk may hang, and each holds the whole text.
  if (!complete_ || saving_.is_pending()) return save_.save_within(seconds(1));
  if (!std::exchange(is_save_needed_, false)) {
    const std::optional<Mono> due = unsaved_pods_.due();
    if (!due) return;
    if (*due > ports_.clock.now()) return save_.save_by(*due);
  }
  unsaved_pods_.clear();
  std::string text = memory_text(cache_, memory_kinds());
  const uint32_t sum = crc32c(text);
  if (sum == saved_sum_) return;
  saved_sum_ = sum;
  save_.count_save();
  ports_.job_queue.submit(saving_,
                          port::make_save_job(ports_.disk, options_.memory_path, std::move(text),
                                              [this](const Result<>& saved) { on_saved(saved); }));
}

void RemoteClient::on_saved(const Result<>& outcome) {
  if (outcome) return;
  LOG(kError, "client: cannot write the offline cache", kv("error", outcome.error().message));
  saved_sum_ = 0;
  is_save_needed_ = true;
  save_.save_within(kSaveAgain);
}

}  // namespace coracle::client
