// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/store/layer_import.h"

#include "archive/decompress.h"
#include "archive/layer.h"
#include "archive/tar_headers.h"
#include "base/bytes.h"

namespace coracle::node {

std::vector<LayerIdentity> layer_identities(const std::vector<std::string>& diff_ids) {
  const auto name_of = [](std::string_view digest) {
    return std::string(digest_hex(digest).substr(0, kLayerNameDigits));
  };
  std::vector<LayerIdentity> layers;
  std::string chain_id;
  for (const std::string& diff_id : diff_ids) {
    chain_id = chain_id.empty() ? diff_id : digest_of(join({chain_id, " ", diff_id}));
    // The prefix is needed because the chain ID of the lowest layer equals its diff ID.
    layers.push_back({diff_id, name_of(diff_id), "chain-" + name_of(chain_id)});
  }
  return layers;
}

std::optional<std::string> find_layer(port::Disk& disk,
                                      const StorePaths& paths,
                                      const LayerIdentity& layer) {
  for (const std::string* name : {&layer.chained_name, &layer.name}) {
    if (disk.stat(paths.layer(*name))) return *name;
  }
  return std::nullopt;
}

Result<size_t> BoundedSource::read(char* out, size_t bytes) {
  TRY(worker_.check_cancelled());
  const size_t got = TRY(from_.read(out, bytes));
  bytes_ += got;
  if (bytes_ > bytes_max_) return decompression_bomb(bytes_max_);
  return got;
}

LayerImport::LayerImport(const ImportContext& context, LayerIdentity layer)
    : context_(context),
      layer_(std::move(layer)),
      directory_(context.paths.temporary(context.worker.random())) {}

LayerImport::~LayerImport() {
  static_cast<void>(context_.disk.remove_tree(directory_));
  static_cast<void>(context_.disk.remove(directory_ + ".headers"));
}

Result<> LayerImport::unpack(const LayerBlob& blob, const std::vector<std::string>& lower) {
  if (blob.digest.empty()) return unpack_verified(blob.content, blob.bytes_max, lower);
  HashedSource compressed(blob.content);
  Result<> unpacked = unpack_verified(compressed, blob.bytes_max, lower);
  // Damaged data usually fails to decompress first, but the digest names the real cause.
  if (!unpacked && unpacked.error().code != Code::kCorrupt) return unpacked;
  TRY(compressed.drain());
  const std::string actual = compressed.digest();
  if (actual != blob.digest)
    return fail(Code::kCorrupt, join({"the blob does not match its digest: it has ", actual}));
  return unpacked;
}

Result<> LayerImport::unpack_verified(ByteSource& compressed,
                                      uint64_t bytes_max,
                                      const std::vector<std::string>& lower) {
  DecompressedSource decompressed(compressed, &context_.worker);
  return unpack_tar(decompressed, bytes_max, lower);
}

Result<> LayerImport::unpack_tar(ByteSource& tar,
                                 uint64_t bytes_max,
                                 const std::vector<std::string>& lower) {
  port::Disk& disk = context_.disk;
  const LayerStack stack = TRY(LayerStack::open(disk, context_.paths.layers(lower)));
  TRY(disk.make_directories(directory_, 0755));
  const std::unique_ptr<port::Tree> tree = TRY(disk.tree(directory_));
  TRY(tree->set_mode(".", 0755));
  BoundedSource bounded(tar, context_.worker, bytes_max);
  HashedSource plain(bounded);
  const std::unique_ptr<port::File> headers =
      TRY(disk.open(directory_ + ".headers", port::OpenMode::kTruncate));
  HeaderRecorder recorder(plain, *headers, context_.space);
  const LayerDependence dependence =
      TRY(unpack_layer(recorder, {*tree, stack, context_.space, bytes_max, &recorder}));
  TRY(recorder.finish());
  if (plain.digest() != layer_.diff_id)
    return fail(Code::kCorrupt, "content does not match the diff ID");
  name_ = dependence == LayerDependence::kNone ? layer_.name : layer_.chained_name;
  return {};
}

Result<std::string> LayerImport::commit() {
  ASSERT(!name_.empty());  // unpack() has verified the content
  port::Disk& disk = context_.disk;
  const std::string path = context_.paths.layer(name_);
  TRY(disk.make_directories(context_.paths.header_files(), 0700));
  TRY(disk.sync_file_system(directory_));
  // If a power cut undoes this, the layer still runs, but is not offered to other nodes.
  TRY(disk.rename(directory_ + ".headers", context_.paths.header_file(name_)));
  // A load and a pull may have unpacked the same layer side by side.
  if (!disk.stat(path)) TRY(disk.rename(directory_, path));
  TRY(disk.sync_directory(context_.paths.layers()));
  return name_;
}

}  // namespace coracle::node
