// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/image/manifest.h"

#include "api/pod/image_name.h"
#include "base/bytes.h"
#include "json/tree.h"
#include "node/image/source.h"

namespace coracle::node {
namespace {

Result<std::string> read_digest(json::Node node) {
  const std::string_view digest = node.string();
  if (api::is_sha256_digest(digest)) return std::string(digest);
  return fail(Code::kBadRequest, join({"\"", digest.substr(0, 80), "\" is not a sha256 digest"}));
}

Platform read_platform(json::Node node) {
  return make_platform(node["os"].string(), node["architecture"].string(),
                       node["variant"].string());
}

Result<Descriptor> read_descriptor(json::Node node) {
  Descriptor descriptor;
  descriptor.digest = TRY(read_digest(node["digest"]));
  if (const json::Node size = node["size"]) {
    if (!size.is_integer() || size.integer() < 0)
      return fail(Code::kBadRequest, join({"invalid size of ", descriptor.digest}));
    descriptor.size = static_cast<uint64_t>(size.integer());
  }
  if (!node["platform"]["architecture"].string().empty())
    descriptor.platform = read_platform(node["platform"]);
  const json::Node annotations = node["annotations"];
  descriptor.name = annotations["io.containerd.image.name"].string();
  if (descriptor.name.empty())
    descriptor.name = annotations["org.opencontainers.image.ref.name"].string();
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

Result<> check_layer_type(std::string_view type) {
  if (type.ends_with("+encrypted"))
    return fail(Code::kUnsupportedMediaType, "encrypted layers are not supported");
  if (type.empty() || type.starts_with("application/vnd.oci.image.layer.") ||
      type.starts_with("application/vnd.docker.image.rootfs."))
    return {};
  return not_an_image(type);
}

Error too_many_layers(size_t count) {
  return fail(Code::kTooLarge, join({"the image has ", std::to_string(count),
                                     " layers; the limit is ", std::to_string(kImageLayersMax)}));
}

}  // namespace

// The structure decides what the document is: registries and builders omit or misstate media types.
Result<Manifest> parse_manifest(std::string_view text) {
  json::Tree tree;
  const json::Node root = TRY(tree.parse(text).with("manifest"));
  if (root["schemaVersion"].integer() == 1)
    return fail(Code::kUnsupportedMediaType,
                "Docker schema 1 manifests are not supported; push the image again with a current "
                "tool");
  Manifest manifest;
  manifest.is_index = static_cast<bool>(root["manifests"]);
  if (manifest.is_index == root["config"].is_object())
    return fail(Code::kBadRequest, "the document is neither an image manifest nor an index");
  for (const json::Node entry : root["manifests"])
    manifest.manifests.push_back(TRY(read_descriptor(entry)));
  if (manifest.is_index) return manifest;
  TRY(check_config_type(root["config"]["mediaType"].string()));
  manifest.config = TRY(read_descriptor(root["config"]));
  if (root["layers"].size() > kImageLayersMax) return too_many_layers(root["layers"].size());
  for (const json::Node layer : root["layers"]) {
    TRY(check_layer_type(layer["mediaType"].string()));
    manifest.layers.push_back(TRY(read_descriptor(layer)));
  }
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
  const json::Node diff_ids = root["rootfs"]["diff_ids"];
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
