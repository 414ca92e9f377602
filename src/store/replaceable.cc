// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replaceable.h"

#include "api/crd/custom_kinds.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"

namespace coracle::store {

namespace {

bool may_own_a_claim(const StateMachine& state, const api::StoredName& owner) {
  struct Search final : api::Visitor {
    bool visit(const api::ObjectRef& claim) override {
      const std::string_view owners =
          api::skim_value(claim->text(), {"metadata", "ownerReferences"});
      found = found || (contains(owners, kind) && contains(owners, name));
      return !found;
    }
    std::string kind;
    std::string name;
    bool found = false;
  } search;
  search.kind = join({"\"", owner.kind->name, "\""});
  search.name = join({"\"", owner.name, "\""});
  state.list(api::kPersistentVolumeClaim, owner.ns, search);
  return search.found;
}

}  // namespace

// Operators own claims through any number of objects in between.
Result<> check_replaceable(const StateMachine& state, std::string_view key) {
  const api::StoredName name = api::parse_storage_key(key);
  const bool may_hold_data =
      name.kind != nullptr && (name.kind == &api::kPersistentVolumeClaim ||
                               api::custom(*name.kind) != nullptr || may_own_a_claim(state, name));
  if (!may_hold_data) return {};
  return fail(Code::kCorrupt,
              join({"stored object ", key,
                    " is damaged, and replacing it could delete the data of a claim: restore a "
                    "backup, or set the reclaim policy of the volumes to Retain and delete the "
                    "object first"}));
}

}  // namespace coracle::store
