// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/hard_links.h"

#include "pki/digest.h"

namespace coracle::node {
namespace {

constexpr size_t kHardLinkMemoryBytes = 256 * 1024;  // for the table, and for the names

ScratchKey identity_key(std::string_view identity) {
  ScratchKey key;
  pki::sha256(identity).copy(key.data(), key.size());
  return key;
}

}  // namespace

HardLinks::HardLinks(const ScratchSpace& scratch)
    : table_(scratch, kHardLinkMemoryBytes),
      names_(scratch, kHardLinkMemoryBytes) {}

Result<std::string> HardLinks::find(std::string_view identity) const {
  const std::optional<port::Extent> name = TRY(table_.find(identity_key(identity)));
  if (!name) return std::string();
  return names_.read_text(name->offset, static_cast<size_t>(name->size));
}

Result<> HardLinks::set(std::string_view identity, std::string_view name) {
  TRY(table_.put(identity_key(identity), {names_.size(), name.size()}));
  return names_.append(name);
}

}  // namespace coracle::node
