// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_tree_cache.h"

namespace coracle::node {

std::shared_ptr<const PodTree> PodTreeCache::get(const api::ObjectRef& pod) {
  constexpr size_t kKeptBytesMax = 64 * 1024;  // A larger tree is worth a wake-up to free it.
  if (last_ != nullptr && last_->object && pod && &*last_->object == &*pod) return last_;
  last_.reset();
  auto made = std::make_shared<PodTree>();
  made->object = pod;
  if (pod) made->root = pod->parse(made->tree);
  if (made->tree.bytes() > kKeptBytesMax) timer_->arm(clock_.now() + seconds(1));
  return last_ = std::move(made);
}

}  // namespace coracle::node
