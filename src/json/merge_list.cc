// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/merge_list.h"

#include "base/bytes.h"
#include "base/sort.h"

namespace coracle::json {

namespace {

constexpr size_t kNowhere = SIZE_MAX;

struct Element {
  Item* item;
  size_t wanted;
  size_t before;
};

size_t position(const Ranks& ranks, const Item* id) {
  const auto at = ranks.find(id);
  return at == ranks.end() ? kNowhere : at->second;
}

}  // namespace

const Item* identity(const Item* element, std::string_view merge_key) {
  if (!merge_key.empty()) {
    if (!element->is(Type::kObject)) return nullptr;
    element = find_child(element, merge_key);
  }
  return element == nullptr || element->is_container() ? nullptr : element;
}

Result<std::vector<const Item*>> identities(const Item* list, std::string_view merge_key) {
  std::vector<const Item*> ids;
  for (const Item* element = list->first(); element != nullptr; element = element->following()) {
    const Item* id = identity(element, merge_key);
    if (id == nullptr && merge_key.empty()) {
      return fail(Code::kBadRequest, "a list of scalars contains a non-scalar element");
    }
    if (id == nullptr) {
      return fail(Code::kBadRequest,
                  join({"a list element does not contain the merge key `", merge_key, "`"}));
    }
    ids.push_back(id);
  }
  return ids;
}

bool ScalarLess::operator()(const Item* a, const Item* b) const {
  if (a->type != b->type) return a->type < b->type;
  if (a->is(Type::kNumber)) return a->number() < b->number();
  return a->text() < b->text();
}

Ranks rank(const std::vector<const Item*>& identities) {
  Ranks ranks;
  for (size_t i = 0; i < identities.size(); i++)
    ranks.emplace(identities[i], i);
  return ranks;
}

Result<> reorder(Item* list,
                 std::string_view merge_key,
                 const std::vector<const Item*>& wanted,
                 const std::vector<const Item*>& before) {
  const Ranks wanted_ranks = rank(wanted);
  const Ranks before_ranks = rank(before);
  const std::vector<const Item*> ids = TRY(identities(list, merge_key));
  std::vector<Element> named;
  std::vector<Element> others;
  size_t i = 0;
  for (Item* item = list->first(); item != nullptr; item = item->following(), i++) {
    const Element element{item, position(wanted_ranks, ids[i]), position(before_ranks, ids[i])};
    (element.wanted == kNowhere ? others : named).push_back(element);
  }
  sort(named, [](const Element& a, const Element& b) { return a.wanted < b.wanted; });
  sort(others, [](const Element& a, const Element& b) { return a.before < b.before; });
  unlink_all(list);
  auto left = others.begin();
  auto right = named.begin();
  while (left != others.end() || right != named.end()) {
    const bool take_left =
        right == named.end() ||
        (left != others.end() && right->before != kNowhere && left->before < right->before);
    link_last(list, take_left ? (left++)->item : (right++)->item);
  }
  return {};
}

}  // namespace coracle::json
