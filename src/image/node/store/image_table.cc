// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/store/image_table.h"

#include "api/pod/image_name.h"
#include "base/log.h"
#include "image/api/manifest.h"
#include "image/api/string_list.h"
#include "image/node/store/layer_import.h"
#include "json/checksum.h"

namespace coracle::node {
namespace {

constexpr int64_t kVersion = 2;
constexpr size_t kTableBytesMax = 16 * 1024 * 1024;

std::string without_closing_brace(json::Node table) {
  std::string text = json::write(table);
  text.pop_back();
  return text;
}

constexpr json::ChecksumFormat kTableChecksum{
    .is_number = true, .required_with = "version", .covered = without_closing_brace};

void set_strings(json::Node object, std::string_view name, const std::vector<std::string>& list) {
  const json::Node array = object.array(name);
  for (const std::string_view item : list)
    array.append(item);
}

bool is_layer_name(std::string_view name) {
  if (name.starts_with("chain-")) name.remove_prefix(6);
  return name.size() == kLayerNameDigits && from_hex(name);
}

Result<Image> read_row(json::Node row) {
  Image image;
  image.id = row["id"].string();
  image.names = strings_of(row["names"]);
  image.pulled_names = strings_of(row["pulledNames"]);
  image.digests = strings_of(row["digests"]);
  image.layers = strings_of(row["layers"]);
  image.grants = strings_of(row["grants"]);
  image.bytes = static_cast<uint64_t>(row["size"].integer());
  if (row["source"].string() == "pulled") image.source = ImageSource::kPulled;
  if (!api::is_sha256_digest(image.id) || !row["layers"].is_array() ||
      !std::ranges::all_of(image.layers, is_layer_name))
    return fail(Code::kCorrupt, "an entry is malformed");
  return image;
}

// Nobody knows any more who may run them, so they count as pulled images without a grant. Loading
// or pulling one again names it and reuses its layers.
ImageTable recover_from_configs(port::Disk& disk, const StorePaths& paths) {
  ImageTable table;
  const Result<std::vector<std::string>> files = disk.list(paths.configs());
  for (const std::string& file : files ? *files : std::vector<std::string>()) {
    Image image;
    image.id = "sha256:" + file.substr(0, file.find('.'));
    image.source = ImageSource::kPulled;
    const Result<std::string> config = disk.read_file(paths.config(image.id), kImageMetaBytesMax);
    if (!config || !file.ends_with(".json")) continue;
    const Result<RootFileSystem> root = parse_root_file_system(*config);
    if (!root) continue;
    for (const LayerIdentity& layer : layer_identities(root->diff_ids))
      image.layers.push_back(find_layer(disk, paths, layer).value_or(layer.name));
    table.images.push_back(std::move(image));
  }
  return table;
}

}  // namespace

std::string table_text(const std::vector<Image>& images, const std::vector<std::string>& imports) {
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("version", kVersion);
  const json::Node rows = root.array("images");
  for (const Image& image : images) {
    if (image.source == ImageSource::kFirmware) continue;
    const json::Node row = rows.append_object();
    row.set("id", image.id);
    row.set("size", static_cast<int64_t>(image.bytes));
    row.set("source", source_name(image.source));
    set_strings(row, "names", image.names);
    set_strings(row, "pulledNames", image.pulled_names);
    set_strings(row, "digests", image.digests);
    set_strings(row, "layers", image.layers);
    set_strings(row, "grants", image.grants);
  }
  set_strings(root, "imports", imports);
  return json::write_checked(root, kTableChecksum);
}

Result<ImageTable> parse_table(std::string_view text) {
  json::Tree tree;
  const json::Node root = TRY(json::parse_checked(tree, text, kTableChecksum));
  if (root["version"].integer() > kVersion)
    return fail(Code::kUnsupportedMediaType, "a later release of Coracle wrote the image table");
  if (!root["images"].is_array()) return fail(Code::kCorrupt, "the image list is missing");
  ImageTable table{{}, strings_of(root["imports"])};
  for (const json::Node row : root["images"])
    table.images.push_back(TRY(read_row(row)));
  return table;
}

Result<StoredTable> read_table(port::Disk& disk, const StorePaths& paths) {
  const Result<std::string> first = disk.read_file(paths.table(), kTableBytesMax);
  const Result<std::string> second = disk.read_file(paths.table_copy(), kTableBytesMax);
  const bool agree = first && second && *first == *second;
  bool damaged = false;
  for (const Result<std::string>* text : {&first, &second}) {
    if (!*text && text->error().code == Code::kNotFound) continue;
    Result<ImageTable> table = *text ? parse_table(**text) : text->error();
    if (table) return StoredTable{std::move(*table), !agree};
    if (table.error().code == Code::kUnsupportedMediaType) return std::move(table).error();
    LOG(kWarn, "node: cannot read the image table",
        kv("path", text == &first ? paths.table() : paths.table_copy()),
        kv("error", table.error().message));
    damaged = true;
  }
  StoredTable recovered{recover_from_configs(disk, paths), true};
  recovered.needs_writing = damaged || !recovered.table.images.empty();
  if (recovered.needs_writing)
    LOG(kError, "node: the names of the images are lost; load or pull the images again",
        kv("path", paths.root), kv("images", recovered.table.images.size()));
  return recovered;
}

Result<> complete_image(port::Disk& disk, const StorePaths& paths, Image& image) {
  const std::string path = paths.config(image.id);
  const std::string config = TRY(disk.read_file(path, kImageMetaBytesMax));
  if (digest_of(config) != image.id) return fail(Code::kCorrupt, path + " is damaged");
  TRY(read_image_config(config, image));
  for (const std::string& layer : image.layers)
    TRY(disk.stat(paths.layer(layer)));
  return {};
}

}  // namespace coracle::node
