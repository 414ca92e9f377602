// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/guards.h"

#include "base/bytes.h"

namespace coracle::api {
namespace {

std::string guard_name(const Kind& kind, std::string_view ns, std::string_view name) {
  return join({kind.name, " \"", name, "\"", ns.empty() ? "" : " in the namespace ", ns});
}

}  // namespace

Error damaged_guard(const Kind& kind, std::string_view key) {
  const StoredName stored = parse_storage_key(key);
  if (stored.kind == nullptr) {
    return fail(Code::kCorrupt, join({"the ", kind.plural,
                                      " cannot be read from the store; see `coracle health`"}));
  }
  return fail(Code::kCorrupt, join({guard_name(kind, stored.ns, stored.name),
                                    " is damaged in the store; delete it and create it again"}));
}

Error quarantined_guard(const Object& object) {
  return fail(Code::kCorrupt,
              join({guard_name(object.kind(), object.ns(), object.name()),
                    " is quarantined, because it crashed the server; change or delete it"}));
}

Result<ObjectRef> find_guard(const State& state,
                             const Kind& kind,
                             std::string_view ns,
                             std::string_view name) {
  ObjectRef object = state.get(kind, ns, name);
  if (object || state.lacks(kind, ns, name)) return object;
  return damaged_guard(kind, storage_key(kind, ns, name));
}

}  // namespace coracle::api
