// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/source_objects.h"

#include "api/network/omitted_source.h"

namespace coracle::node {

Result<json::Node> SourceObjects::find(const api::Kind& kind, std::string_view name) {
  constexpr size_t kParsedBytesMax = size_t{1536} * 1024;
  constexpr size_t kLookupBytes = 1024;  // Even a missing object costs a read of the database.
  const std::pair key(&kind, std::string(name));
  if (const auto known = parsed_.find(key); known != parsed_.end()) return known->second.root();
  const api::ObjectRef object = state_.get(kind, ns_, name);
  const size_t bytes = kLookupBytes + (object ? object->text().size() : 0);
  TRY(charge(bytes));
  if (parsed_bytes_ + bytes > kParsedBytesMax) {
    parsed_.clear();
    parsed_bytes_ = 0;
  }
  parsed_bytes_ += bytes;
  json::Tree& tree = parsed_[key];
  const json::Node root = object ? object->parse(tree) : json::Node();
  if (!root[api::kOmittedField]) return root;
  Error omitted = fail(Code::kTooLarge, std::string(root[api::kOmittedField].string()));
  parsed_.erase(key);
  return omitted;
}

Result<> SourceObjects::charge(size_t bytes) {
  constexpr size_t kReadBytesMax = size_t{32} * 1024 * 1024;
  if (read_bytes_ <= kReadBytesMax) read_bytes_ += bytes;
  if (read_bytes_ <= kReadBytesMax) return {};
  return fail(Code::kTooLarge,
              "the references to ConfigMaps, Secrets and files exceed the limit of 32 MiB read");
}

}  // namespace coracle::node
