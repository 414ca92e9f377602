// SPDX-License-Identifier: GPL-2.0-or-later
// When a server may act on what its files no longer define: once the file has been the same, or
// absent, for a minute of complete scans. A copy in progress or a late mount then deletes nothing.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "base/time.h"
#include "manifests/controller/manifest_scan.h"

namespace coracle::cluster {

class PruneDelay {
 public:
  static constexpr Duration kDelay = minutes(1);

  void observe(const ManifestScan& before, const ManifestScan& after, Mono now) {
    scanned_at_ = now;
    if (!after.is_complete) complete_since_.reset();
    if (after.is_complete && !complete_since_) complete_since_ = now;
    std::erase_if(changed_at_, [&](const auto& each) { return now - each.second >= kDelay; });
    for (const auto& [name, file] : before.files) {
      if (!after.files.contains(name)) changed_at_[name] = now;
    }
    for (const auto& [name, file] : after.files) {
      const auto old = before.files.find(name);
      if (old == before.files.end() || old->second.digest != file.digest) changed_at_[name] = now;
    }
  }

  // The time of the scan that can allow it. Nothing while the scans are incomplete.
  std::optional<Mono> due(const std::string& file) const {
    if (!complete_since_) return std::nullopt;
    const auto changed = changed_at_.find(file);
    return std::max(*complete_since_, changed == changed_at_.end() ? Mono() : changed->second) +
           kDelay;
  }

  bool is_over(const std::string& file) const {
    const std::optional<Mono> at = due(file);
    return at && *at <= scanned_at_;
  }

 private:
  Mono scanned_at_;
  std::optional<Mono> complete_since_;
  std::map<std::string, Mono> changed_at_;
};

}  // namespace coracle::cluster
