// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/host/job_state.h"

#include <string>
#include <vector>

namespace coracle::node {
namespace {

constexpr size_t kCopiedBytesMax = 64 * 1024;  // of a list at a time, unless one object is larger

// The reference count of an object is not atomic, so two threads cannot share one.
api::ObjectRef copy_for_job(const api::ObjectRef& object) {
  if (!object) return {};
  Result<api::ObjectRef> copy =
      api::make_object(object->kind(), std::string(object->text()), object->version());
  return copy ? std::move(*copy) : api::ObjectRef();
}

class KeyCollector final : public api::Visitor {
 public:
  struct Key {
    const api::Kind* kind;
    std::string ns;
    std::string name;
  };
  bool visit(const api::ObjectRef& object) override {
    keys.push_back({&object->kind(), std::string(object->ns()), std::string(object->name())});
    return true;
  }
  std::vector<Key> keys;
};

}  // namespace

api::ObjectRef JobState::get(const api::Kind& kind,
                             std::string_view ns,
                             std::string_view name) const {
  api::ObjectRef copy;
  job_.call_on_loop([&] { copy = copy_for_job(source_.get(kind, ns, name)); });
  return copy;
}

template <class List>
void JobState::visit_copies(List list, api::Visitor& visitor) const {
  KeyCollector listed;
  bool is_listed = false;
  size_t next = 0;
  std::vector<api::ObjectRef> copies;
  const auto copy_some = [&] {
    if (!std::exchange(is_listed, true)) list(listed);
    for (size_t bytes = 0; next < listed.keys.size() && bytes < kCopiedBytesMax; ++next) {
      const KeyCollector::Key& key = listed.keys[next];
      if (api::ObjectRef copy = copy_for_job(source_.get(*key.kind, key.ns, key.name)))
        bytes += copies.emplace_back(std::move(copy))->bytes();
    }
  };
  while ((!is_listed || next < listed.keys.size()) && job_.call_on_loop(copy_some)) {
    for (const api::ObjectRef& copy : std::exchange(copies, {})) {
      if (!visitor.visit(copy)) return;
    }
  }
}

void JobState::list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const {
  visit_copies([&](api::Visitor& keys) { source_.list(kind, ns, keys); }, visitor);
}

uint64_t JobState::version() const {
  uint64_t version = 0;
  job_.call_on_loop([&] { version = source_.version(); });
  return version;
}

}  // namespace coracle::node
