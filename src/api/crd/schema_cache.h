// SPDX-License-Identifier: GPL-2.0-or-later
// The parsed schemas of the custom kinds that are in use. Every stage of a write needs the schema,
// and parsing a large one costs many times the rest of the request.
#pragma once

#include "api/kind.h"
#include "json/tree.h"

namespace coracle::api {

// The schema of a custom kind without its descriptions, or a null Node for any other kind. It must
// not be changed, and is valid until the caller returns to the event loop.
json::Node parsed_schema(const Kind& kind);

// The kind's schema has changed, or its definition is deleted.
void forget_schema(const Kind& kind);

// Frees the trees that were not used since the last call, and the least recently used ones while
// the cache is over its size. Returns whether any are left.
bool trim_schema_cache();

// Has trim_schema_cache() called from the event loop.
class SchemaCacheOwner {
 public:
  virtual void on_schema_parsed(bool over_size) = 0;

 protected:
  ~SchemaCacheOwner() = default;
};
void set_schema_cache_owner(SchemaCacheOwner& owner);
void remove_schema_cache_owner(const SchemaCacheOwner& owner);

}  // namespace coracle::api
