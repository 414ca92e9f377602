// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/member_index.h"

#include <set>

namespace coracle::json {
namespace {

constexpr double kWalksBeforeIndex = 8;  // An index costs about as much as this many walks.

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

// It is never destroyed: all its memory belongs to the arena.
struct MemberIndex {
  explicit MemberIndex(Arena& arena) : members(ArenaAllocator<Item*>(arena)) {}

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
  return reinterpret_cast<MemberIndex*>(object->valuestring);
}

}  // namespace

Item* find_in_large_object(Arena& arena, Item* object, Item* rest, std::string_view name) {
  if (index_of(object) == nullptr) {
    if (object->valuedouble++ < kWalksBeforeIndex) {  // An object has no other use for this field.
      while (rest != nullptr && !has_name(rest, name))
        rest = rest->following();
      return rest;
    }
    object->valuestring =
        reinterpret_cast<char*>(new (arena.allocate(sizeof(MemberIndex))) MemberIndex(arena));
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
  if (index.last == member)
    index.last = member == object->first() ? nullptr : static_cast<const Item*>(member->prev);
  if (const auto found = index.members.find(member);
      found != index.members.end() && *found == member)
    index.members.erase(found);
}

}  // namespace coracle::json
