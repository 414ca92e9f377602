// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/sync_wire.h"

#include "archive/rooted_path.h"
#include "base/bytes.h"
#include "pki/digest.h"

namespace coracle::nodeapi {

std::string_view FieldReader::take(size_t bytes) {
  is_valid_ = is_valid_ && bytes <= rest_.size();
  const std::string_view taken = rest_.substr(0, bytes);
  rest_.remove_prefix(taken.size());
  return is_valid_ ? taken : std::string_view();
}

uint64_t FieldReader::number() {
  const std::string_view bytes = take(8);
  return is_valid_ ? get_u64(bytes.data()) : 0;
}

std::string_view FieldReader::text() {
  const std::string_view length = take(4);
  return take(is_valid_ ? get_u32(length.data()) : 0);
}

void put_entry(std::string& out, const ClaimEntry& entry) {
  put_text(out, entry.name);
  put_text(out, entry.link);
  const uint64_t numbers[] = {static_cast<uint64_t>(entry.type),
                              entry.mode,
                              entry.uid,
                              entry.gid,
                              entry.device_major,
                              entry.device_minor,
                              entry.size,
                              entry.inode,
                              static_cast<uint64_t>(entry.modified.ns),
                              static_cast<uint64_t>(entry.changed.ns),
                              (entry.is_sparse ? 1U : 0U) | (entry.is_recent ? 2U : 0U),
                              entry.attributes.size()};
  for (const uint64_t each : numbers)
    put_u64(out, each);
  for (const auto& [name, value] : entry.attributes) {
    put_text(out, name);
    put_text(out, value);
  }
}

bool read_entry(FieldReader& fields, ClaimEntry& entry) {
  entry.name = fields.text();
  entry.link = fields.text();
  const uint64_t type = fields.number();
  entry.type = static_cast<node::TarType>(type);
  for (uint32_t* each :
       {&entry.mode, &entry.uid, &entry.gid, &entry.device_major, &entry.device_minor})
    *each = static_cast<uint32_t>(fields.number());
  entry.size = fields.number();
  entry.inode = fields.number();
  entry.modified.ns = static_cast<int64_t>(fields.number());
  entry.changed.ns = static_cast<int64_t>(fields.number());
  const uint64_t flags = fields.number();
  entry.is_sparse = (flags & 1) != 0;
  entry.is_recent = (flags & 2) != 0;
  const uint64_t attributes = fields.number();
  if (attributes > node::kTarAttributesMax) return false;
  entry.attributes.clear();
  while (entry.attributes.size() < attributes) {
    const std::string_view name = fields.text();
    entry.attributes.emplace_back(name, fields.text());
  }
  return fields.is_valid() && type <= static_cast<uint64_t>(node::TarType::kFifo) &&
         entry.size <= node::kTarFileBytesMax && entry.name.size() <= kClaimPathBytesMax &&
         entry.name.find('\0') == std::string::npos && entry.name == node::clean_path(entry.name);
}

Error malformed_sync_message() {
  return fail(Code::kBadRequest, "the other node has sent a malformed message");
}

Result<std::string> read_window(port::File& file, port::Extent window) {
  std::string bytes(static_cast<size_t>(window.size), '\0');
  TRY(file.read_at(window.offset, bytes.data(), bytes.size()));
  return bytes;
}

Result<uint64_t> next_data_offset(port::File& file, uint64_t offset) {
  const port::Extent data = TRY(file.next_data(offset));
  return data.size == 0 ? UINT64_MAX : data.offset;
}

std::string_view block_at(std::string_view window, size_t offset) {
  static constexpr char kZeros[256] = {};
  std::string_view block = window.substr(offset, kSyncBlockBytes);
  while (block.ends_with(std::string_view(kZeros, sizeof kZeros)))
    block.remove_suffix(sizeof kZeros);
  return block.substr(0, block.find_last_not_of('\0') + 1);
}

std::string block_digest(std::string_view block) {
  return block.empty() ? std::string() : pki::sha256(block);
}

}  // namespace coracle::nodeapi
