// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/foreign.h"

#include "api/pod/runtime_handler.h"
#include "api/skim.h"

namespace coracle::client {

api::ObjectRef adapt_foreign(const api::ObjectRef& object) {
  json::Tree tree;
  const json::Node root = object->parse(tree);
  root["metadata"].remove("managedFields");
  if (&object->kind() == &api::kPod) api::assume_runtime_handler(root);
  Result<api::ObjectRef> adapted = api::seal(object->kind(), root, object->version());
  if (adapted) return std::move(*adapted);
  return object;
}

void add_bound_volumes(const api::State& state, std::set<api::Key>& wanted) {
  api::for_each(state, api::kPersistentVolumeClaim, {}, [&](const api::ObjectRef& claim) {
    const std::string_view volume = api::skim(claim->text(), {"spec", "volumeName"});
    const api::Key key = api::key_of(*claim);
    if (!volume.empty() && wanted.contains(key))
      wanted.insert({&api::kPersistentVolume, {}, std::string(volume)});
  });
}

}  // namespace coracle::client
