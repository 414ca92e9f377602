// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/manifest.h"

#include <algorithm>

#include "storage/handler/sync_wire.h"

namespace coracle::backup {
namespace {

constexpr size_t kLayerMemoryBytes = 128 * 1024;

// The path follows it, and then the link, the attributes and the extents as fields.
struct EntryHead {
  uint64_t inode;
  uint64_t file_system;
  uint64_t size;
  Wall modified;
  Wall changed;
  uint32_t mode;
  uint32_t uid;
  uint32_t gid;
  uint32_t links;
  uint32_t device_major;
  uint32_t device_minor;
  uint32_t chunks;
  uint32_t rest_bytes;
  uint16_t path_bytes;
  node::TarType type;
  bool is_sparse;
  bool is_stable;
  bool has_chunks;
  bool is_removed;
  uint8_t attributes;
};
static_assert(std::has_unique_object_representations_v<EntryHead>);

// A saved manifest is its entries, the label, the trailer, and this.
struct SavedEnd {
  uint64_t entries_bytes;
  uint32_t text_bytes;
  uint32_t checksum;  // of all before this struct
};

std::string encode_entry(const ManifestEntry& entry) {
  std::string rest;
  if (!entry.link.empty() || !entry.attributes.empty() || !entry.extents.empty())
    put_text(rest, entry.link);
  for (const auto& [name, value] : entry.attributes) {
    put_text(rest, name);
    put_text(rest, value);
  }
  for (const port::Extent& extent : entry.extents) {
    put_u64(rest, extent.offset);
    put_u64(rest, extent.size);
  }
  const EntryHead head{entry.inode,
                       entry.file_system,
                       entry.size,
                       entry.modified,
                       entry.changed,
                       entry.mode,
                       entry.uid,
                       entry.gid,
                       entry.links,
                       entry.device_major,
                       entry.device_minor,
                       entry.chunks,
                       static_cast<uint32_t>(rest.size()),
                       static_cast<uint16_t>(entry.name.size()),
                       entry.type,
                       entry.is_sparse,
                       entry.is_stable,
                       entry.has_chunks,
                       entry.is_removed,
                       static_cast<uint8_t>(entry.attributes.size())};
  return join({node::bytes_of(head), entry.name, rest});
}

Result<> decode_entry(node::ByteSource& source, ManifestEntry& entry) {
  EntryHead head{};
  TRY(node::read_all(source, reinterpret_cast<char*>(&head), sizeof head));
  entry.inode = head.inode;
  entry.file_system = head.file_system;
  entry.size = head.size;
  entry.modified = head.modified;
  entry.changed = head.changed;
  entry.mode = head.mode;
  entry.uid = head.uid;
  entry.gid = head.gid;
  entry.links = head.links;
  entry.device_major = head.device_major;
  entry.device_minor = head.device_minor;
  entry.chunks = head.chunks;
  entry.type = head.type;
  entry.is_sparse = head.is_sparse;
  entry.is_stable = head.is_stable;
  entry.has_chunks = head.has_chunks;
  entry.is_removed = head.is_removed;
  entry.name.resize(head.path_bytes);
  TRY(node::read_all(source, entry.name.data(), entry.name.size()));
  std::string rest(head.rest_bytes, '\0');
  TRY(node::read_all(source, rest.data(), rest.size()));
  nodeapi::FieldReader fields(rest);
  entry.link = rest.empty() ? std::string_view() : fields.text();
  entry.attributes.resize(head.attributes);
  for (auto& [name, value] : entry.attributes) {
    name = fields.text();
    value = fields.text();
  }
  entry.extents.clear();
  while (fields.is_valid() && !fields.at_end())
    entry.extents.push_back({fields.number(), fields.number()});
  return {};
}

Result<uint32_t> checksum_of(const node::ScratchFile& file, uint64_t bytes) {
  uint32_t sum = 0;
  TRY(file.for_each_piece(0, bytes, [&](std::string_view piece) -> Result<> {
    sum = crc32c(piece, sum);
    return {};
  }));
  return sum;
}

// It gives the label and the trailer, and the size of the entries.
Result<std::string> check_saved(const node::ScratchFile& file, uint64_t& entries_bytes) {
  Error damaged = fail(Code::kCorrupt, "the manifest is damaged");
  if (file.size() < sizeof(SavedEnd)) return damaged;
  const uint64_t covered = file.size() - sizeof(SavedEnd);
  const SavedEnd end = TRY(file.read_value<SavedEnd>(covered));
  if (end.text_bytes > covered || end.entries_bytes != covered - end.text_bytes ||
      TRY(checksum_of(file, covered)) != end.checksum)
    return damaged;
  entries_bytes = end.entries_bytes;
  return file.read_text(end.entries_bytes, end.text_bytes);
}

}  // namespace

bool precedes_in_walk(std::string_view a, std::string_view b) {
  const auto [in_a, in_b] = std::ranges::mismatch(a, b);
  if (in_b == b.end()) return false;
  if (in_a == a.end() || *in_a == '/') return true;
  return *in_b != '/' && static_cast<uint8_t>(*in_a) < static_cast<uint8_t>(*in_b);
}

Manifest::Cursor::Cursor(Manifest& manifest) {
  for (node::ScratchFile& file : manifest.layers_) {
    if (file.size() > 0) layers_.push_back({file});
  }
}

Result<> Manifest::Cursor::advance(Layer& layer) {
  layer.reader.seek(layer.entry_end);
  layer.has_entry = !layer.reader.at_end();
  if (!layer.has_entry) return {};
  TRY(decode_entry(layer.reader, layer.entry));
  layer.entry_end = layer.reader.offset() + uint64_t{layer.entry.chunks} * sizeof(Chunk);
  return {};
}

Result<const ManifestEntry*> Manifest::Cursor::next() {
  do {
    for (Layer& layer : layers_) {
      const bool is_hidden = current_ != nullptr && &layer != current_ && layer.has_entry &&
                             layer.entry.name == current_->entry.name;
      if (is_hidden || layer.entry_end == 0) TRY(advance(layer));
    }
    if (current_ != nullptr) TRY(advance(*std::exchange(current_, nullptr)));
    for (Layer& layer : layers_) {
      if (layer.has_entry &&
          (current_ == nullptr || precedes_in_walk(layer.entry.name, current_->entry.name)))
        current_ = &layer;
    }
  } while (current_ != nullptr && current_->entry.is_removed);
  return current_ != nullptr ? &current_->entry : static_cast<const ManifestEntry*>(nullptr);
}

Result<bool> Manifest::Cursor::next_chunk(Chunk& chunk) {
  if (current_ == nullptr || current_->reader.offset() == current_->entry_end) return false;
  TRY(node::read_all(current_->reader, reinterpret_cast<char*>(&chunk), sizeof chunk));
  return true;
}

Manifest::Cursor::ChunkPlace Manifest::Cursor::place_of_last_chunk() const {
  return {&current_->file, current_->reader.offset() - sizeof(Chunk)};
}

void Manifest::begin_layer() {
  layers_.emplace_front(scratch_, kLayerMemoryBytes);
}

Result<> Manifest::append(const ManifestEntry& entry) {
  return layers_.front().append(encode_entry(entry));
}

std::string Manifest::load(const std::string& path, std::string_view label) {
  const auto open = [&](std::optional<uint64_t> size) -> Result<node::ScratchFile> {
    std::unique_ptr<port::File> file = TRY(scratch_.disk.open(path, port::OpenMode::kRead));
    if (!size) size = TRY(file->size());
    return node::ScratchFile(std::move(file), *size);
  };
  Result<node::ScratchFile> saved = open(std::nullopt);
  if (!saved) return {};
  uint64_t entries_bytes = 0;
  const Result<std::string> text = check_saved(*saved, entries_bytes);
  if (!text || !text->starts_with(label)) return {};
  saved->hide_end(entries_bytes);
  layers_.push_back(std::move(*saved));
  return text->substr(label.size());
}

// It is not synced: the checksum finds a torn file, and then the claim is only read again.
Result<> Manifest::save(const std::string& path, std::string_view label, std::string_view trailer) {
  constexpr size_t kWriteBytes = 64 * 1024;
  TRY(scratch_.disk.remove(path));  // The bottom layer keeps that file open.
  const std::unique_ptr<port::File> file =
      TRY(scratch_.disk.open(path, port::OpenMode::kCreateNew));
  std::string pending;
  SavedEnd end{0, static_cast<uint32_t>(label.size() + trailer.size()), 0};
  const auto add = [&](std::string_view bytes) -> Result<> {
    end.checksum = crc32c(bytes, end.checksum);
    end.entries_bytes += bytes.size();
    pending += bytes;
    return pending.size() < kWriteBytes ? Result<>() : file->append(std::exchange(pending, {}));
  };
  Cursor cursor(*this);
  while (const ManifestEntry* entry = TRY(cursor.next())) {
    TRY(add(encode_entry(*entry)));
    for (Chunk chunk; TRY(cursor.next_chunk(chunk));) {
      chunk.flags = Chunk::kHasId | Chunk::kHeld;
      TRY(add(node::bytes_of(chunk)));
    }
  }
  const std::string text = join({label, trailer});
  end.checksum = crc32c(text, end.checksum);
  return file->append(join({pending, text, node::bytes_of(end)}));
}

}  // namespace coracle::backup
