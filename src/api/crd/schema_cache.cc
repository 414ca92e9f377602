// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/crd/schema_cache.h"

#include <memory>
#include <string>
#include <vector>

#include "api/crd/custom_kinds.h"

namespace coracle::api {
namespace {

// Of text whose trees are kept; a tree takes about six times as much. Prometheus's schema, one of
// the largest, has 80 KiB without descriptions.
constexpr size_t kParsedBytesMax = 384 * 1024;

struct CachedSchema {
  const Kind* kind = nullptr;
  std::string text;  // outlives the tree, so that a rare write does not parse descriptions either
  std::unique_ptr<json::Tree> tree;
  uint64_t used_at = 0;
};

struct SchemaCache {
  std::vector<CachedSchema> schemas;
  SchemaCacheOwner* owner = nullptr;
  uint64_t uses = 0;
  uint64_t trimmed_at = 0;
};

SchemaCache& schema_cache() {
  static SchemaCache cache;
  return cache;
}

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

CachedSchema& cached_schema(const CustomKind& kind) {
  std::vector<CachedSchema>& schemas = schema_cache().schemas;
  for (CachedSchema& each : schemas) {
    if (each.kind == &kind) return each;
  }
  CachedSchema& added = schemas.emplace_back();
  added.kind = &kind;
  json::Tree tree;
  if (const Result<json::Node> schema = tree.parse(kind.schema_text); schema) {
    remove_descriptions(*schema);
    const std::string text = json::write(*schema);
    added.text = text;  // a copy has no spare capacity
  }
  return added;
}

// Null if the cache is within its size. One tree alone may have any size.
CachedSchema* surplus_schema() {
  CachedSchema* oldest = nullptr;
  size_t bytes = 0;
  for (CachedSchema& each : schema_cache().schemas) {
    if (!each.tree) continue;
    bytes += each.text.size();
    if (oldest == nullptr || each.used_at < oldest->used_at) oldest = &each;
  }
  return bytes > kParsedBytesMax && bytes > oldest->text.size() ? oldest : nullptr;
}

}  // namespace

json::Node parsed_schema(const Kind& kind) {
  if (!kind.is_custom) return {};
  SchemaCache& cache = schema_cache();
  CachedSchema& schema = cached_schema(*custom(kind));
  schema.used_at = ++cache.uses;
  if (schema.tree) return schema.tree->root();
  auto tree = std::make_unique<json::Tree>();
  if (!tree->parse(schema.text)) return {};
  schema.tree = std::move(tree);
  if (cache.owner != nullptr) cache.owner->on_schema_parsed(surplus_schema() != nullptr);
  return schema.tree->root();
}

void forget_schema(const Kind& kind) {
  std::erase_if(schema_cache().schemas,
                [&kind](const CachedSchema& each) { return each.kind == &kind; });
}

bool trim_schema_cache() {
  SchemaCache& cache = schema_cache();
  while (CachedSchema* const surplus = surplus_schema())
    surplus->tree.reset();
  bool any = false;
  for (CachedSchema& each : cache.schemas) {
    if (each.used_at <= cache.trimmed_at) each.tree.reset();
    any = any || each.tree;
  }
  cache.trimmed_at = cache.uses;
  return any;
}

void set_schema_cache_owner(SchemaCacheOwner& owner) {
  schema_cache().owner = &owner;
}

void remove_schema_cache_owner(const SchemaCacheOwner& owner) {
  if (schema_cache().owner == &owner) schema_cache().owner = nullptr;
}

}  // namespace coracle::api
