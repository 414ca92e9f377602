// SPDX-License-Identifier: GPL-2.0-or-later
// One merge sort for everybody. std::sort and std::stable_sort are compiled anew for each type and
// order, 1 to 3 KiB every time; this costs 100 bytes a use. Always stable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

namespace coracle {

// The places of `count` items in their order. `before(context, a, b)`: item a comes before item b.
using Before = bool (*)(const void* context, uint32_t a, uint32_t b);
std::unique_ptr<uint32_t[]> sorted_places(size_t count, Before before, const void* context);

// A vector, span or array.
template <class List, class Less = std::less<>>
void sort(List&& list, Less less = {}) {
  const auto context = std::make_pair(list.data(), &less);
  using Context = decltype(context);
  const Before before = [](const void* of, uint32_t a, uint32_t b) -> bool {
    const auto& [items, order] = *static_cast<Context*>(of);
    return (*order)(items[a], items[b]);
  };
  const std::unique_ptr<uint32_t[]> places = sorted_places(list.size(), before, &context);
  for (uint32_t at = 0; at < list.size(); ++at) {
    uint32_t from = places[at];
    while (from < at)
      from = places[from];  // where it was swapped to
    places[at] = from;      // Without this, long chains make the loop quadratic.
    if (from != at) std::swap(list.data()[at], list.data()[from]);
  }
}

}  // namespace coracle
