// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the text of each container of a Pod's record. The record changes several times for each
// container, so serializing all of them each time would be quadratic.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "node/api/record.h"

namespace coracle::node {

class RecordTextCache {
 public:
  // True if the record's text has changed since the last call. The first `finished` containers are
  // init containers that have succeeded, and change only together with the Pod's own state.
  bool update(const PodRecord& record, size_t finished) {
    bool has_changed =
        replace(head_, record_text(record, {})) || texts_.size() != record.containers.size();
    // The termination message of the last one may still arrive.
    const size_t settled = has_changed ? 0 : std::min(finished, finished_);
    finished_ = finished > 0 ? finished - 1 : 0;
    states_.resize(record.containers.size());
    texts_.resize(record.containers.size());
    for (size_t i = settled; i < states_.size(); ++i) {
      if (!texts_[i].empty() && states_[i] == record.containers[i]) continue;
      states_[i] = record.containers[i];
      has_changed = replace(texts_[i], container_text(states_[i])) || has_changed;
    }
    return has_changed;
  }
  std::string text(const PodRecord& record) const { return record_text(record, texts_); }

 private:
  static bool replace(std::string& text, const std::string& newer) {
    return std::exchange(text, newer) != newer;
  }

  std::string head_;  // the record without its containers
  std::vector<ContainerState> states_;
  std::vector<std::string> texts_;
  size_t finished_ = 0;
};

}  // namespace coracle::node
