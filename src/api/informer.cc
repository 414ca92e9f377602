// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/informer.h"

#include <algorithm>
#include <iterator>

#include "api/slice.h"

namespace coracle::api {

void Informer::start(std::vector<const Kind*> kinds) {
  kinds_ = std::move(kinds);
  told_ = {};
  read_.clear();
  subscription_ = client_.subscribe({this, &Informer::on_change});
  clock_.at_turn_end(*this);
}

void Informer::stop() {
  subscription_.cancel();
  cancel_turn_end();
}

void Informer::on_turn_end() {
  if (!client_.state().is_indexed()) return clock_.at_turn_end(*this);
  Slice slice({&listener_, &Informed::on_found});
  while (!synced() && slice.read(client_.state(), *kinds_[told_.first], told_.second))
    ++told_.first;
  read_[told_] = client_.state().version();
  if (synced())
    listener_.on_synced();
  else
    clock_.at_turn_end(*this);
}

// The state shows a change before the feed tells of it.
void Informer::on_change(const Change& change) {
  if (synced() && change.version > read_.rbegin()->second) {
    if (read_.size() > 1) read_.erase(read_.begin(), std::prev(read_.end()));
    return listener_.on_change(change);
  }
  const auto kind = std::ranges::find(kinds_, &change.after->kind());
  if (kind != kinds_.end()) {
    const auto read = read_.lower_bound({kind - kinds_.begin(), change.after->key()});
    if (read == read_.end()) return;             // to come
    if (change.version <= read->second) return;  // was found so
  }
  listener_.on_change(change);
}

}  // namespace coracle::api
