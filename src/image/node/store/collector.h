// SPDX-License-Identifier: GPL-2.0-or-later
// Garbage collection, as the kubelet does it: above the high threshold of disk usage, unused images
// are removed, the least recently used first, until usage is below the low one. Only pulled images
// are removed; nothing could bring back the others.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "image/node/store/images.h"

namespace coracle::node {

struct CollectionThresholds {
  uint64_t high_percent = 85;  // 100 turns collection off
  uint64_t low_percent = 80;
};

class ImageUsers {
 public:
  virtual std::set<std::string> images_in_use() const = 0;  // IDs

 protected:
  ~ImageUsers() = default;
};

class Collector final : ImageTaskListener {
 public:
  Collector(const ImagePorts& ports,
            Images& images,
            const ImageUsers& users,
            CollectionThresholds thresholds)
      : ports_(ports),
        images_(images),
        users_(users),
        thresholds_(thresholds) {}

  void check();  // called periodically
  // Removes all unused pulled images, for a node that is short of space. False: there is nothing.
  bool free_all(const std::set<std::string>& kept_ids = {});
  // The same on request; it also discards every download that is not running.
  void prune(ImageTask& task);

 private:
  void on_image_task_done(ImageTask& task) override;
  bool usage_is_above(uint64_t percent) const;
  void remove_oldest();
  std::vector<std::string> unused(Duration age_min) const;  // IDs, the least recently used first
  void remove(const std::vector<std::string>& ids, ImageTask* task);

  ImagePorts ports_;
  Images& images_;
  const ImageUsers& users_;
  CollectionThresholds thresholds_;
  ImageTask task_{*this};
};

}  // namespace coracle::node
