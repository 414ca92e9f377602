// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/layer.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string>

#include "archive/layer_cursor.h"
#include "archive/rooted_path.h"
#include "archive/tar.h"
#include "archive/tar_headers.h"
#include "archive/volume_entry.h"
#include "base/bytes.h"

namespace coracle::node {

namespace {

constexpr std::string_view kWhiteout = ".wh.";
constexpr std::string_view kOpaque = ".wh..wh..opq";
constexpr std::string_view kAufsMeta = ".wh..wh.";
constexpr uint64_t kEntriesMax = 4'000'000;
constexpr size_t kDevicesMax = 16'384;  // that hard links may refer to
// Large files start their way to the disk early, so that the final sync is short and does not
// delay the syncs of the cluster's store.
constexpr uint64_t kWritebackBytes = 256 * 1024;

struct EntryPath {
  std::string directory;
  std::string name;  // empty for the root
};

// "./usr//lib/../bin/" -> {"usr", "bin"}. As in containerd, ".." stops at the root.
Result<EntryPath> split_path(std::string_view written) {
  if (written.find('\0') != std::string_view::npos)
    return fail(Code::kBadRequest, "the name of a layer entry contains a NUL byte");
  const std::string clean = clean_path(written);
  const size_t slash = clean.rfind('/');
  EntryPath path;
  if (slash != std::string::npos) path.directory = clean.substr(0, slash);
  path.name = clean.substr(slash == std::string::npos ? 0 : slash + 1);
  return path;
}

port::FileStat metadata_of(const TarEntry& entry) {
  port::FileStat stat;
  if (entry.type == TarType::kSymlink) stat.type = port::FileType::kSymlink;
  stat.mode = entry.mode;
  stat.uid = entry.uid;
  stat.gid = entry.gid;
  stat.modified = entry.modified;
  return stat;
}

class TarContent final : public ByteSource {
 public:
  explicit TarContent(TarReader& tar) : tar_(tar) {}
  Result<size_t> read(char* out, size_t bytes) override { return tar_.read(out, bytes); }

 private:
  TarReader& tar_;
};

class Unpacker {
 public:
  Unpacker(ByteSource& from, const LayerTarget& target)
      : tar_(from),
        into_(target.into),
        space_(target.space),
        cursor_(target.into, target.lower, target.space),
        recorder_(target.recorder),
        bytes_max_(target.bytes_max) {}
  Result<LayerDependence> run();
  Result<> run_for_volume();

 private:
  Result<> take_for_volume(const TarEntry& entry, const EntryPath& at);
  Result<> take(const TarEntry& entry);
  Result<> whiteout(const std::string& directory, std::string_view name);
  Result<> make_directory(const TarEntry& entry, const std::string& path);
  Result<> make_file(const TarEntry& entry, const std::string& path, ByteSource& content);
  Result<> write_extent(port::File& file, TarExtent extent, ByteSource& content);
  Result<> make_hard_link(const TarEntry& entry, const EntryPath& at);
  Result<> copy_up(const LayerStack::Entry& lower);
  Result<> omit_device(const std::string& path);

  TarReader tar_;
  port::Tree& into_;
  SpaceGuard& space_;
  LayerCursor cursor_;
  HeaderRecorder* recorder_;
  TarContent tar_content_{tar_};
  uint64_t bytes_max_;
  uint64_t bytes_ = 0;
  std::set<uint32_t> devices_;  // checksums of the paths of those that were left out
};

Result<LayerDependence> Unpacker::run() {
  TarEntry entry;
  uint64_t entries = 0;
  while (TRY(tar_.next(entry))) {
    if (++entries > kEntriesMax) return fail(Code::kTooLarge, "the layer has too many entries");
    TRY(space_.charge(kLayerEntryBytes));
    TRY(take(entry).with(entry.name));
  }
  TRY(cursor_.leave_all());
  return cursor_.has_consulted_lower() ? LayerDependence::kOnLowerLayers : LayerDependence::kNone;
}

Result<> Unpacker::run_for_volume() {
  TarEntry entry;
  std::optional<TarEntry> root;
  bool is_empty = true;  // as from a tar command that has failed
  while (TRY(tar_.next(entry))) {
    is_empty = false;
    TRY(space_.charge(kLayerEntryBytes));
    TRY(adapt_archived_entry(entry).with(entry.name));
    const EntryPath at = TRY(split_path(entry.name));
    if (!at.name.empty())
      TRY(take_for_volume(entry, at).with(entry.name));
    else if (entry.type == TarType::kDirectory)
      root = entry;
  }
  TRY(tar_.check_complete());
  if (is_empty) return fail(Code::kCorrupt, "the archive has no entries, not even a directory");
  TRY(cursor_.leave_all());
  return root ? restore_metadata(into_, "", *root) : Result<>();
}

Result<> Unpacker::take_for_volume(const TarEntry& entry, const EntryPath& at) {
  if (entry.type == TarType::kHardLink) return make_hard_link(entry, at);
  TRY(cursor_.enter(at.directory));
  const std::string path = child_path(cursor_.path(), at.name);
  TRY(entry.type == TarType::kFile ? make_file(entry, path, tar_content_)
                                   : create_without_content(into_, path, entry));
  return restore_metadata(into_, path, entry);
}

Result<> Unpacker::take(const TarEntry& entry) {
  const EntryPath at = TRY(split_path(entry.name));
  if (at.name.empty() || (at.name.starts_with(kAufsMeta) && at.name != kOpaque)) return {};
  if (at.name.starts_with(kWhiteout) && at.name != kOpaque)
    return whiteout(at.directory, std::string_view(at.name).substr(kWhiteout.size()));
  TRY(cursor_.enter(at.directory));
  if (at.name == kOpaque) return cursor_.make_opaque();
  const std::string path = child_path(cursor_.path(), at.name);
  switch (entry.type) {
    case TarType::kCharacterDevice:
    case TarType::kBlockDevice:
      return omit_device(path);
    case TarType::kDirectory:
      return make_directory(entry, path);
    case TarType::kFile:
      return make_file(entry, path, tar_content_);
    case TarType::kHardLink:
      return make_hard_link(entry, at);
    case TarType::kSymlink:
      TRY(into_.remove(path));
      TRY(into_.make_symlink(entry.link, path));
      break;
    case TarType::kFifo:
      TRY(into_.remove(path));
      TRY(into_.make_node(path, port::FileType::kFifo, entry.mode, 0));
      break;
  }
  return apply_metadata(into_, path, metadata_of(entry), entry.attributes);
}

// A whiteout hides only what lower layers have, wherever it stands in the archive.
Result<> Unpacker::whiteout(const std::string& directory, std::string_view name) {
  if (name.empty() || name == "." || name == "..")
    return fail(Code::kBadRequest, "malformed whiteout");
  if (!TRY(cursor_.enter_existing(directory))) return {};
  const std::string path = child_path(cursor_.path(), name);
  const Result<port::FileStat> own = into_.stat(path);
  if (!own) return into_.make_node(path, port::FileType::kCharacterDevice, 0, 0);
  if (own->type != port::FileType::kDirectory) return {};
  return into_.set_attribute(path, kOpaqueAttribute, "y");
}

Result<> Unpacker::make_directory(const TarEntry& entry, const std::string& path) {
  if (!into_.make_directory(path, 0700)) {  // a whiteout or a file of this layer is in the way
    TRY(into_.remove(path));
    TRY(into_.make_directory(path, 0700));
    TRY(into_.set_attribute(path, kOpaqueAttribute, "y"));
  }
  return apply_metadata(into_, path, metadata_of(entry), entry.attributes);
}

Result<> Unpacker::make_file(const TarEntry& entry, const std::string& path, ByteSource& content) {
  uint64_t stored = 0;
  for (const TarExtent& extent : entry.extents)
    stored += extent.size;
  bytes_ += stored;
  if (bytes_ > bytes_max_) return decompression_bomb(bytes_max_);
  if (stored > kWritebackBytes) TRY(space_.require(stored));
  Result<std::unique_ptr<port::File>> opened =
      into_.open(path, port::OpenMode::kCreateNew, entry.mode & 0755);
  if (!opened && opened.error().code == Code::kAlreadyExists) {
    TRY(into_.remove(path));
    opened = into_.open(path, port::OpenMode::kCreateNew, entry.mode & 0755);
  }
  const std::unique_ptr<port::File> file = TRY(std::move(opened));
  for (const TarExtent& extent : entry.extents) {
    if (recorder_ != nullptr && &content == &tar_content_)
      TRY(recorder_->expect_content(path, extent));
    TRY(write_extent(*file, extent, content));
  }
  if (stored != entry.size) TRY(file->truncate(entry.size));
  TRY(file->set_metadata(metadata_of(entry)));
  return apply_attributes(into_, path, entry.attributes);
}

Result<> Unpacker::write_extent(port::File& file, TarExtent extent, ByteSource& content) {
  std::array<char, 64 * 1024> buffer;
  for (uint64_t done = 0; done < extent.size;) {
    const size_t part = static_cast<size_t>(std::min<uint64_t>(extent.size - done, buffer.size()));
    TRY(read_all(content, buffer.data(), part));
    TRY(space_.charge(part));
    TRY(file.write_at(extent.offset + done, {buffer.data(), part}));
    done += part;
    if (done % kWritebackBytes == 0) file.start_writeback();
  }
  return {};
}

Result<> Unpacker::make_hard_link(const TarEntry& entry, const EntryPath& at) {
  const EntryPath to = TRY(split_path(entry.link));
  TRY(cursor_.enter(to.directory));
  const std::string target = child_path(cursor_.path(), to.name);
  const Result<port::FileStat> own = into_.stat(target);
  if (!own && devices_.contains(crc32c(target))) {
    TRY(cursor_.enter(at.directory));
    return omit_device(child_path(cursor_.path(), at.name));
  }
  const std::optional<LayerStack::Entry> lower = own ? std::nullopt : cursor_.find_lower(to.name);
  const port::FileType type = own     ? own->type
                              : lower ? lower->stat.type
                                      : port::FileType::kDirectory;
  if (type == port::FileType::kDirectory || type == port::FileType::kCharacterDevice)
    return fail(Code::kBadRequest,
                join({"hard link to ", entry.link, ", which is not a file of the image"}));
  if (lower) TRY(copy_up(*lower));
  TRY(cursor_.enter(at.directory));
  const std::string path = child_path(cursor_.path(), at.name);
  if (target == path) return {};
  TRY(into_.remove(path));
  return into_.make_hard_link(target, path);
}

Result<> Unpacker::omit_device(const std::string& path) {
  if (devices_.size() < kDevicesMax) devices_.insert(crc32c(path));
  return {};
}

Result<> Unpacker::copy_up(const LayerStack::Entry& lower) {
  if (lower.stat.type == port::FileType::kSymlink) {
    const std::string target = TRY(lower.layer->read_link(lower.path));
    TRY(into_.make_symlink(target, lower.path));
    return apply_metadata(into_, lower.path, lower.stat, {});
  }
  if (lower.stat.type != port::FileType::kFile)
    return fail(Code::kBadRequest, "hard link to a special file of a lower layer");
  const std::unique_ptr<port::File> file =
      TRY(lower.layer->open(lower.path, port::OpenMode::kRead, 0));
  FileSource content(*file, 0, lower.stat.size);
  TarEntry entry;
  entry.size = lower.stat.size;
  entry.extents = {{0, entry.size}};
  TRY(make_file(entry, lower.path, content));
  return apply_metadata(into_, lower.path, lower.stat, TRY(lower.layer->attributes(lower.path)));
}

}  // namespace

Result<LayerDependence> unpack_layer(ByteSource& from, const LayerTarget& target) {
  return Unpacker(from, target).run();
}

Result<> unpack_volume(ByteSource& from, port::Tree& into, SpaceGuard& space) {
  const LayerStack no_layers;
  return Unpacker(from, {into, no_layers, space, UINT64_MAX}).run_for_volume();
}

Error decompression_bomb(uint64_t bytes_max) {
  return fail(Code::kTooLarge, join({"it unpacks to more than ", human_size(bytes_max),
                                     " and is refused as a decompression bomb"}));
}

}  // namespace coracle::node
