// SPDX-License-Identifier: GPL-2.0-or-later
// The keys of the objects in each group of api/relations.h.
#pragma once

#include <array>
#include <map>
#include <string>

#include "api/client.h"
#include "base/packed_set.h"

namespace coracle::store {

class RelationIndex {
 public:
  // Either may be null. Adding an object twice does no harm.
  void update(const api::Object* before, const api::Object* after);
  void list(api::Related group, const api::Key* after, api::KeyVisitor& visitor) const;
  size_t bytes() const { return entries_.bytes() + long_name_bytes_; }
  const api::Kind* largest_kind() const;  // by its part of bytes(); null if the index is empty

 private:
  std::string entry_key(const api::Kind& kind, std::string_view ns, std::string_view name) const;
  void note_long_name(const api::Object& object, bool is_indexed);

  // Each new Pod asks for many groups of selectors, nearly all of them empty.
  std::array<uint32_t, 256> selectors_by_hash_{};
  PackedSet entries_;  // the group, and then the key
  // A role may have hundreds of owners and a name of several KiB, so its entries have a short one.
  std::map<std::string, std::string, std::less<>> long_names_;  // by that key
  size_t long_name_bytes_ = 0;
  std::map<const api::Kind*, size_t> unpacked_bytes_;
};

}  // namespace coracle::store
