// SPDX-License-Identifier: GPL-2.0-or-later
// The parsed schemas of the custom kinds that are in use. Every stage of a write needs the schema,
// and parsing a large one costs many times the rest of the request.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "api/kind.h"
#include "json/tree.h"
#include "port/clock.h"

namespace coracle::api {

// The schema of a custom kind without its descriptions, or a null Node for any other kind. It must
// not be changed, and is valid until the caller returns to the event loop.
json::Node parsed_schema(const Kind& kind);

class SchemaCache;

// A member of CustomKind. It is reset when the schema changes.
struct ParsedSchema {
  SchemaCache* cache = nullptr;  // Without one, the tree stays.
  std::string text =
      {};  // outlives the tree, so that a rare write does not parse descriptions either
  std::unique_ptr<json::Tree> tree = {};
  uint64_t used_at = 0;
};

// Frees the trees that are no longer used, and the least recently used ones while there are too
// many.
class SchemaCache final : port::Alarm {
 public:
  explicit SchemaCache(port::Clock& clock) : clock_(clock), timer_(clock.timer(*this)) {}
  ~SchemaCache();
  SchemaCache(const SchemaCache&) = delete;
  SchemaCache& operator=(const SchemaCache&) = delete;

  void reset(ParsedSchema& schema);  // It belongs to this cache from now on, and must outlive it.
  void on_used(ParsedSchema& schema, bool was_parsed);

 private:
  void on_alarm(port::Timer& timer) override;
  ParsedSchema* surplus() const;

  port::Clock& clock_;
  std::unique_ptr<port::Timer> timer_;  // armed only while there are trees
  std::vector<ParsedSchema*> schemas_;
  uint64_t uses_ = 0;
  uint64_t trimmed_at_ = 0;
};

}  // namespace coracle::api
