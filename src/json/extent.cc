// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/extent.h"

#include <algorithm>

#include "json/item.h"

namespace coracle::json {
namespace {

void add_children(const Item* container, size_t depth, Extent& extent) {
  extent.depth = std::max(extent.depth, depth);
  if (container->is(Type::kObject)) extent.keys = std::max<size_t>(extent.keys, container->size);
  for (const Item* child = container->first(); child != nullptr; child = child->following()) {
    ++extent.nodes;
    extent.copy_bytes += sizeof(Item) + child->key_size + child->text().size() + Arena::kAlign + 1;
    if (child->is_container()) add_children(child, depth + 1, extent);
  }
}

}  // namespace

Extent extent_of(Node root) {
  const Item* item = Inside::item(root);
  if (item == nullptr) return {};
  Extent extent{.nodes = 1};
  if (item->is_container()) add_children(item, 1, extent);
  return extent;
}

}  // namespace coracle::json
