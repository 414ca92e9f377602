// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/api/manifest.h"

#include "api/pod/image_name.h"
#include "archive/source.h"
#include "base/bytes.h"
#include "image/api/go_json.h"
#include "json/tree.h"

namespace coracle::node {
namespace {

constexpr size_t kUrlsMax = 4;
constexpr size_t kUrlBytesMax = 2048;

Result<std::string> read_digest(json::Node node) {
  const std::string_view digest = node.string();
  if (api::is_sha256_digest(digest)) return std::string(digest);
  return fail(Code::kBadRequest, join({"\"", digest.substr(0, 80), "\" is not a sha256 digest"}));
}

Platform read_platform(json::Node node) {
  return make_platform(go_field(node, "os").string(), go_field(node, "architecture").string(),
                       go_field(node, "variant").string());
}

// "offset:length:...". The extent is empty unless it lies within the blob.
port::Extent read_table_position(std::string_view text, uint64_t blob_size) {
  const std::vector<std::string_view> fields = split(text.substr(0, 100), ':');
  if (fields.size() < 3) return {};
  const uint64_t offset = parse_unsigned(fields[0]).value_or(UINT64_MAX);
  const uint64_t size = parse_unsigned(fields[1]).value_or(0);
  if (offset > blob_size || size > blob_size - offset) return {};
  return {offset, size};
}

ChunkedTables read_chunked_tables(json::Node annotations, uint64_t blob_size) {
  const auto annotation = [&](std::string_view name) {
    return annotations[join({"io.github.containers.zstd-chunked.", name})].string();
  };
  ChunkedTables tables;
  const std::string_view digest = annotation("manifest-checksum");
  tables.toc = read_table_position(annotation("manifest-position"), blob_size);
  tables.tar_split = read_table_position(annotation("tarsplit-position"), blob_size);
  if (api::is_sha256_digest(digest) && tables.toc.size > 0 && tables.tar_split.size > 0)
    tables.toc_digest = digest;
  return tables;
}

Result<Descriptor> read_descriptor(json::Node node) {
  Descriptor descriptor;
  descriptor.digest = TRY(read_digest(go_field(node, "digest")));
  if (const json::Node size = go_field(node, "size")) {
    if (!size.is_integer() || size.integer() < 0)
      return fail(Code::kBadRequest, join({"invalid size of ", descriptor.digest}));
    descriptor.size = static_cast<uint64_t>(size.integer());
  }
  if (!go_field(go_field(node, "platform"), "architecture").string().empty())
    descriptor.platform = read_platform(go_field(node, "platform"));
  const json::Node annotations = go_field(node, "annotations");
  descriptor.name = annotations["io.containerd.image.name"].string();
  if (descriptor.name.empty())
    descriptor.name = annotations["org.opencontainers.image.ref.name"].string();
  descriptor.tables = read_chunked_tables(annotations, descriptor.size.value_or(0));
  for (const json::Node url : go_field(node, "urls")) {
    if (descriptor.urls.size() < kUrlsMax && url.string().size() <= kUrlBytesMax)
      descriptor.urls.emplace_back(url.string());
  }
  return descriptor;
}

Error not_an_image(std::string_view type) {
  return fail(Code::kUnsupportedMediaType,
              join({"it is not a container image: it has content of type ", type.substr(0, 127)}));
}

Result<> check_config_type(std::string_view type) {
  constexpr std::string_view kAccepted[] = {"", "application/vnd.oci.image.config.v1+json",
                                            "application/vnd.docker.container.image.v1+json",
                                            "application/octet-stream"};  // from Docker 1.10
  for (const std::string_view each : kAccepted) {
    if (type == each) return {};
  }
  return not_an_image(type);
}

bool is_layer_type(std::string_view type) {
  return type.empty() || type.starts_with("application/vnd.oci.image.layer.") ||
         type.starts_with("application/vnd.docker.image.rootfs.");
}

Error too_many_layers(size_t count) {
  return fail(Code::kTooLarge, join({"the image has ", std::to_string(count),
                                     " layers; the limit is ", std::to_string(kImageLayersMax)}));
}

// As in containerd, other content among the layers, such as an attestation, is skipped.
Result<std::vector<Descriptor>> read_layers(json::Node list) {
  if (list.size() > kImageLayersMax) return too_many_layers(list.size());
  std::vector<Descriptor> layers;
  std::string_view skipped;
  for (const json::Node entry : list) {
    const std::string_view type = go_field(entry, "mediaType").string();
    if (type.ends_with("+encrypted"))
      return fail(Code::kUnsupportedMediaType, "encrypted layers are not supported");
    if (is_layer_type(type))
      layers.push_back(TRY(read_descriptor(entry)));
    else
      skipped = type;
  }
  if (layers.empty() && !skipped.empty()) return not_an_image(skipped);
  return layers;
}

// An entry that cannot be read matters only if there is no other.
Result<std::vector<Descriptor>> read_index(json::Node list) {
  std::vector<Descriptor> entries;
  std::optional<Error> skipped;
  for (const json::Node node : list) {
    Result<Descriptor> entry = read_descriptor(node);
    if (entry)
      entries.push_back(std::move(*entry));
    else
      skipped = std::move(entry).error();
  }
  if (entries.empty() && skipped) return *skipped;
  return entries;
}

}  // namespace

// The structure decides what the document is: registries and builders omit or misstate media types.
Result<Manifest> parse_manifest(std::string_view text) {
  json::Tree tree;
  const json::Node root = TRY(tree.parse(text).with("manifest"));
  if (go_field(root, "schemaVersion").integer() == 1)
    return fail(Code::kUnsupportedMediaType,
                "Docker schema 1 manifests are not supported; push the image again with a current "
                "tool");
  Manifest manifest;
  const json::Node entries = go_field(root, "manifests");
  const json::Node config = go_field(root, "config");
  manifest.is_index = static_cast<bool>(entries);
  if (manifest.is_index == config.is_object())
    return fail(Code::kBadRequest, "the document is neither an image manifest nor an index");
  manifest.manifests = TRY(read_index(entries));
  if (manifest.is_index) return manifest;
  TRY(check_config_type(go_field(config, "mediaType").string()));
  manifest.config = TRY(read_descriptor(config));
  manifest.layers = TRY(read_layers(go_field(root, "layers")));
  return manifest;
}

Result<Descriptor> choose_manifest(const Manifest& index, const Platform& host) {
  constexpr size_t kLastResort = SIZE_MAX - 1;
  constexpr size_t kListedBytesMax = 256;
  const Descriptor* best = nullptr;
  size_t best_rank = SIZE_MAX;
  std::string offered;
  for (const Descriptor& entry : index.manifests) {
    const size_t rank =
        entry.platform ? platform_rank(host, *entry.platform).value_or(SIZE_MAX) : kLastResort;
    if (rank < best_rank) {
      best = &entry;
      best_rank = rank;
    }
    // BuildKit marks attestations with the platform unknown/unknown.
    if (entry.platform && entry.platform->os != "unknown" && offered.size() < kListedBytesMax)
      offered += join({offered.empty() ? "" : ", ", entry.platform->text().substr(0, 64)});
  }
  if (best == nullptr) return wrong_platform(host, offered);
  return *best;
}

Result<> verify_content(const Descriptor& descriptor, std::string_view content) {
  if (descriptor.size && *descriptor.size != content.size())
    return fail(Code::kCorrupt,
                join({descriptor.digest, " has the wrong size: ", std::to_string(content.size()),
                      " bytes instead of ", std::to_string(*descriptor.size)}));
  const std::string actual = digest_of(content);
  if (actual == descriptor.digest) return {};
  return fail(Code::kCorrupt,
              join({descriptor.digest, " does not match its digest: it has ", actual}));
}

Result<RootFileSystem> parse_root_file_system(std::string_view config) {
  json::Tree tree;
  const json::Node root = TRY(tree.parse(config).with("image config"));
  const json::Node diff_ids = go_field(go_field(root, "rootfs"), "diff_ids");
  if (diff_ids.size() > kImageLayersMax) return too_many_layers(diff_ids.size());
  RootFileSystem found{read_platform(root), {}};
  for (const json::Node diff_id : diff_ids)
    found.diff_ids.push_back(TRY(read_digest(diff_id).with("diff ID")));
  return found;
}

Error layer_count_mismatch() {
  return fail(Code::kCorrupt, "image config and manifest differ in the number of layers");
}

}  // namespace coracle::node
