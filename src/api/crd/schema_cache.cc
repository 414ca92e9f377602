// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/crd/schema_cache.h"

#include <algorithm>
#include <utility>

#include "api/crd/custom_kinds.h"

namespace coracle::api {
namespace {

// Of text whose trees are kept; a tree takes about six times as much. Prometheus's schema, one of
// the largest, has 80 KiB without descriptions.
constexpr size_t kParsedBytesMax = 384 * 1024;
constexpr Duration kSchemaTrimInterval = seconds(20);

void remove_descriptions(json::Node schema) {
  schema.remove("description");
  for (const std::string_view name : {"properties", "allOf", "anyOf", "oneOf"}) {
    for (const json::Node each : schema[name])
      remove_descriptions(each);
  }
  for (const std::string_view name : {"items", "additionalProperties", "not"}) {
    if (schema[name].is_object()) remove_descriptions(schema[name]);
  }
}

}  // namespace

json::Node parsed_schema(const Kind& kind) {
  if (!kind.is_custom) return {};
  ParsedSchema& schema = custom(kind)->parsed_schema;
  if (schema.text.empty()) {
    json::Tree whole;
    if (!whole.parse(custom(kind)->schema_text)) return {};
    remove_descriptions(whole.root());
    const std::string text = json::write(whole.root());
    schema.text = text;  // a copy has no spare capacity
  }
  const bool needs_parsing = schema.tree == nullptr;
  if (needs_parsing) {
    auto tree = std::make_unique<json::Tree>();
    if (!tree->parse(schema.text)) return {};
    schema.tree = std::move(tree);
  }
  if (schema.cache != nullptr) schema.cache->on_used(schema, needs_parsing);
  return schema.tree->root();
}

SchemaCache::~SchemaCache() {
  for (ParsedSchema* schema : schemas_) {
    if (schema->cache == this) std::exchange(*schema, {});
  }
}

void SchemaCache::reset(ParsedSchema& schema) {
  std::exchange(schema, {.cache = this});  // An assignment would keep the text's capacity.
  if (std::ranges::find(schemas_, &schema) == schemas_.end()) schemas_.push_back(&schema);
}

void SchemaCache::on_used(ParsedSchema& schema, bool was_parsed) {
  ASSERT(schema.cache == this && schema.tree != nullptr);
  schema.used_at = ++uses_;
  if (was_parsed && surplus() != nullptr) return timer_->arm(clock_.now());
  if (!timer_->armed()) timer_->arm(clock_.now() + kSchemaTrimInterval);
}

// Null if the cache is within its size. One tree alone may have any size.
ParsedSchema* SchemaCache::surplus() const {
  ParsedSchema* oldest = nullptr;
  size_t bytes = 0;
  for (ParsedSchema* each : schemas_) {
    if (!each->tree) continue;
    bytes += each->text.size();
    if (oldest == nullptr || each->used_at < oldest->used_at) oldest = each;
  }
  return bytes > kParsedBytesMax && bytes > oldest->text.size() ? oldest : nullptr;
}

void SchemaCache::on_alarm(port::Timer&) {
  while (ParsedSchema* const oldest = surplus())
    oldest->tree.reset();
  for (ParsedSchema* each : schemas_) {
    if (each->used_at <= trimmed_at_) each->tree.reset();
    if (each->tree) timer_->arm(clock_.now() + kSchemaTrimInterval);
  }
  trimmed_at_ = uses_;
}

}  // namespace coracle::api
