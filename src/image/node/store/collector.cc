// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/store/collector.h"

#include "base/log.h"
#include "base/sort.h"
#include "image/api/runtime_images.h"

namespace coracle::node {
namespace {

constexpr Duration kAgeMin = minutes(2);  // the kubelet's imageMinimumGCAge
// A Pod retries every five minutes, so nobody waits for a download that has been idle for longer.
constexpr Duration kAbandonedAfter = minutes(10);
constexpr Duration kUnfinishedLifetime = minutes(24 * 60);

}  // namespace

void Collector::check() {
  images_.discard_unfinished(kUnfinishedLifetime);
  if (task_.linked() || !usage_is_above(thresholds_.high_percent)) return;
  if (!images_.discard_unfinished(kAbandonedAfter)) remove_oldest();
}

// One at a time, because shared layers make it unknown how much a removal frees.
void Collector::remove_oldest() {
  const std::vector<std::string> ids = unused(kAgeMin);
  if (!ids.empty()) remove({ids.front()}, &task_);
}

void Collector::on_image_task_done(ImageTask& task) {
  if (*task.result() && usage_is_above(thresholds_.low_percent)) remove_oldest();
}

bool Collector::free_all(const std::set<std::string>& kept_ids) {
  const bool discarded = images_.discard_unfinished(kAbandonedAfter);
  std::vector<std::string> ids = unused({});
  std::erase_if(ids, [&](const std::string& id) { return kept_ids.contains(id); });
  if (!ids.empty()) remove(ids, nullptr);
  return discarded || !ids.empty();
}

void Collector::prune(ImageTask& task) {
  images_.discard_unfinished({});
  remove(unused({}), &task);
}

bool Collector::usage_is_above(uint64_t percent) const {
  const RuntimeImages* runtime = images_.runtime();
  const Result<port::Space> space =
      ports_.disk.space(runtime != nullptr ? runtime->directory() : images_.paths().root);
  return space && percent < 100 && space->available * 100 < space->total * (100 - percent);
}

std::vector<std::string> Collector::unused(Duration age_min) const {
  std::vector<const Image*> found;
  for (const Image& image : images_.all()) {
    const bool is_young = image.pulled_at && ports_.clock.now() - *image.pulled_at < age_min;
    if (image.source == ImageSource::kPulled && !is_young) found.push_back(&image);
  }
  if (found.empty()) return {};
  sort(found, [](const Image* a, const Image* b) { return a->last_used < b->last_used; });
  const std::set<std::string> in_use = users_.images_in_use();
  std::vector<std::string> ids;
  for (const Image* image : found) {
    if (!in_use.contains(image->id)) ids.push_back(image->id);
  }
  return ids;
}

void Collector::remove(const std::vector<std::string>& ids, ImageTask* task) {
  for (const std::string& id : ids) {
    const std::vector<std::string>& names = images_.find(id)->names;
    LOG(kInfo, "node: removed an unused image", kv("image", names.empty() ? id : names.front()));
  }
  ImageTasks tasks;
  if (task != nullptr) tasks.push_back(*task);
  images_.remove(ids, tasks);
}

}  // namespace coracle::node
