// SPDX-License-Identifier: GPL-2.0-or-later
// Server-side apply as structured-merge-diff defines it: which fields an object sets, what changed
// between two, and how an applied configuration is merged. `type` is that of the whole objects.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/apply/field_set.h"
#include "api/apply/field_type.h"
#include "base/result.h"
#include "json/tree.h"

namespace coracle::api {

// Server-side apply refuses list items with equal keys, which `kubectl apply` takes.
enum class RepeatedKeys : uint8_t { kRefuse, kAllow };

// The fields that `object` sets, without those that nobody owns (names, uid, versions ...).
FieldSet fields_of(Arena& arena, const FieldType& type, json::Node object);
// Likewise of an applied configuration. Its own problems, such as list items without their keys or
// with those of others, are told as text.
Result<FieldSet> fields_applied(Arena& arena,
                                const FieldType& type,
                                json::Node applied,
                                RepeatedKeys repeated = RepeatedKeys::kRefuse);
// The paths, also of containers, that `old` does not have or has with another value.
FieldSet fields_changed(Arena& arena, const FieldType& type, json::Node object, json::Node old);
// The paths that `old` has and `object` does not.
FieldSet fields_removed(Arena& arena, const FieldType& type, json::Node object, json::Node old);

// Lays `applied`, which has no problems of its own, over `live` in place.
void merge_applied(const FieldType& type, json::Node live, json::Node applied);

// Paths of `applied` that would replace a list, map or struct as a whole, as a text.
std::string list_atomics(const FieldType& type, json::Node applied);

// Takes away from `object` what is in `last` but not in `keep`.
void prune_fields(const FieldType& type,
                  json::Node object,
                  const FieldSet& last,
                  const FieldSet& keep);

// The same for an apply, as upstream does it: with a struct or an item goes all that is in it.
void prune_applied(const FieldType& type,
                   json::Node object,
                   const FieldSet& last,
                   const FieldSet& keep);
void list_paths(const FieldSet& set, std::vector<std::string>& paths);

// metadata.managedFields of one object.
struct ManagedEntry {
  std::string manager;
  std::string operation;  // Apply or Update
  std::string api_version;
  std::string subresource;
  std::string time;
  FieldSet fields;
  json::Node noted = {};  // `fields` as they stand in another object that is still there

  void own(const FieldSet& now) {
    if (!now.is(fields)) noted = {};
    fields = now;
  }
};
std::vector<ManagedEntry> read_managed(Arena& arena, json::Node metadata);
void write_managed(json::Node metadata, std::vector<ManagedEntry> entries);

}  // namespace coracle::api
