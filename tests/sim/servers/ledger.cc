// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/ledger.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "tests/sim/servers/invariants.h"

namespace coracle::sim {
namespace {

constexpr const api::Kind* kComparedKinds[] = {&api::kNamespace, &api::kConfigMap, &api::kSecret,
                                               &api::kService,   &api::kNode,      &api::kPod};

}  // namespace

void Ledger::read_replayed(const store::Store& store) {
  Result<store::Position> position = store.position_after(version_);
  if (!position) return;
  for (api::Change change; store.read(*position, change) == store::RingRead::kChange;)
    on_change(change);
}

// Slower servers repeat what is known, and so do the differences that a snapshot brings.
bool Ledger::is_new(const api::Change& change) const {
  const api::Object& object = *change.after;
  if (object.version() < version_) return false;
  const api::ObjectRef known = get(object.kind(), object.ns(), object.name());
  if (change.type == api::ChangeType::kDeleted) return known && known->uid() == object.uid();
  return !known || known->version() < object.version();
}

void Ledger::on_change(const api::Change& change) {
  if (!is_new(change)) return;
  const api::Object& object = *change.after;
  const bool deleted = change.type == api::ChangeType::kDeleted;
  LOG(kDebug, "sim: committed", kv("version", object.version()), kv("key", object.key()),
      kv("uid", object.uid()), kv("deleted", deleted ? "yes" : "no"));
  version_ = object.version();
  hash_ = hash_ * 31 + version_ + crc32c(object.text());
  changes_.push_back(change);
  if (deleted)
    objects_.erase(object.key());
  else
    objects_[object.key()] = change.after;
  if (&object.kind() == &api::kPod)
    pod_names_[std::string(object.uid())] = join({object.ns(), "/", object.name()});
  const std::string violation = check_invariants(*this, change);
  if (!violation.empty())
    findings_.add(join({violation, " at version ", std::to_string(version_)}));
}

void Ledger::restart_from(const store::Store& store) {
  changes_.clear();
  objects_.clear();
  version_ = store.version();
  for (const api::Kind* kind : kComparedKinds) {
    api::for_each(store, *kind, {}, [this](const api::ObjectRef& object) {
      objects_[object->key()] = object;
      if (&object->kind() == &api::kPod)
        pod_names_[std::string(object->uid())] = join({object->ns(), "/", object->name()});
    });
  }
}

void Ledger::compare_with(const store::Store& store, std::string_view server) const {
  for (const api::Kind* kind : kComparedKinds) {
    size_t count = 0;
    api::for_each(store, *kind, {}, [&](const api::ObjectRef& stored) {
      ++count;
      const api::ObjectRef known = get(*kind, stored->ns(), stored->name());
      if (!known || known->text() != stored->text())
        findings_.add(join({server, " holds another ", stored->key(), " than was committed"}));
    });
    if (count != list(*kind).size()) findings_.add(join({server, " lacks some ", kind->plural}));
  }
}

api::ObjectRef Ledger::get(const api::Kind& kind,
                           std::string_view ns,
                           std::string_view name) const {
  const auto found = objects_.find(api::storage_key(kind, ns, name));
  return found == objects_.end() ? api::ObjectRef() : found->second;
}

std::vector<api::ObjectRef> Ledger::list(const api::Kind& kind, std::string_view ns) const {
  const std::string prefix = api::storage_prefix(kind);
  std::vector<api::ObjectRef> found;
  for (auto at = objects_.lower_bound(prefix);
       at != objects_.end() && at->first.starts_with(prefix); ++at) {
    if (ns.empty() || at->second->ns() == ns) found.push_back(at->second);
  }
  return found;
}

const api::Change* Ledger::next(const api::Kind& kind, uint64_t version) const {
  auto at = std::ranges::upper_bound(changes_, version, {}, &api::Change::version);
  while (at != changes_.end() && &at->after->kind() != &kind)
    ++at;
  return at == changes_.end() ? nullptr : &*at;
}

std::string Ledger::pod_name(const std::string& uid) const {
  const auto found = pod_names_.find(uid);
  return found == pod_names_.end() ? uid : found->second;
}

}  // namespace coracle::sim
