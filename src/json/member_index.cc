// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/member_index.h"

#include <set>
#include <utility>

namespace coracle::json {
namespace {

constexpr uint32_t kWalksBeforeIndex = 8;  // An index costs about as much as this many walks.

template <class T>
struct ArenaAllocator {
  using value_type = T;
  explicit ArenaAllocator(Arena& from) : arena(&from) {}
  template <class U>
  explicit ArenaAllocator(const ArenaAllocator<U>& other) : arena(other.arena) {}
  T* allocate(size_t count) { return static_cast<T*>(arena->allocate(count * sizeof(T))); }
  void deallocate(T*, size_t) {}
  friend bool operator==(const ArenaAllocator&, const ArenaAllocator&) = default;

  Arena* arena;
};

// A search tree and not a hash table, because a client chooses the names.
struct ByMemberName {
  using is_transparent = void;
  bool operator()(const Item* a, const Item* b) const { return a->key() < b->key(); }
  bool operator()(const Item* a, std::string_view b) const { return a->key() < b; }
  bool operator()(std::string_view a, const Item* b) const { return a < b->key(); }
};

// It is never destroyed: all its memory belongs to the arena. It is an Item so that it can stand
// between the first child and the last (last_child() of item.h).
struct MemberIndex : Item {
  explicit MemberIndex(Arena& arena) : Item{}, members(ArenaAllocator<Item*>(arena)) {}

  void add_appended(const Item* object) {
    for (Item* child = last == nullptr ? object->first() : last->following(); child != nullptr;
         child = child->following()) {
      members.insert(members.end(), child);
      last = child;
    }
  }

  std::set<Item*, ByMemberName, ArenaAllocator<Item*>> members;
  const Item* last = nullptr;  // The members after this one are not indexed yet.
};

MemberIndex* index_of(const Item* object) {
  return static_cast<MemberIndex*>(object->value.child->prev);
}

}  // namespace

Item* find_in_large_object(Arena& arena, Item* object, Item* rest, std::string_view name) {
  if (!object->is_indexed()) {
    if (object->walks < kWalksBeforeIndex) {
      ++object->walks;
      while (rest != nullptr && !has_name(rest, name))
        rest = rest->following();
      return rest;
    }
    auto* made = new (arena.allocate(sizeof(MemberIndex))) MemberIndex(arena);
    made->prev = std::exchange(object->value.child->prev, made);
    object->flag = true;
  }
  MemberIndex& index = *index_of(object);
  index.add_appended(object);
  const auto found = index.members.find(name);
  return found == index.members.end() ? nullptr : *found;
}

void index_inserted_member(Item* object, Item* member) {
  index_of(object)->members.insert(member);
}

void unindex_member(Item* object, Item* member) {
  MemberIndex& index = *index_of(object);
  if (index.last == member) index.last = member == object->first() ? nullptr : member->prev;
  if (const auto found = index.members.find(member);
      found != index.members.end() && *found == member)
    index.members.erase(found);
}

}  // namespace coracle::json
