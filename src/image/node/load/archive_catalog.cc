// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/load/archive_catalog.h"

#include "api/pod/image_name.h"
#include "base/bytes.h"
#include "image/api/go_json.h"
#include "image/api/string_list.h"
#include "json/tree.h"

namespace coracle::node {
namespace {

constexpr size_t kManifestsMax = 4096;  // that are read of one archive
constexpr std::string_view kBlobs = "blobs/sha256/";

// The variants of one image. At most one is kept.
struct Group {
  std::string key;
  std::optional<ArchivedImage> best = {};
  size_t best_rank = 0;
  std::string offered = {};  // the platforms that do not suit
};

// Where a descriptor was found.
struct Origin {
  std::string group;
  std::string name;
  std::vector<std::string> digests;
};

class CatalogReader {
 public:
  CatalogReader(const ArchiveFiles& files, const Platform& platform)
      : files_(files),
        platform_(platform) {}
  Result<ArchiveCatalog> run();

 private:
  Result<> read_layout();
  Result<> read_entry(const Descriptor& entry, Origin origin);
  Result<> read_manifest(const Manifest& manifest,
                         const Origin& origin,
                         std::optional<size_t> rank);
  Result<> read_manifest_json();
  Result<> read_docker_entry(json::Node entry);
  Result<ArchiveCatalog> collect();
  std::string member_of(std::string_view digest) const {
    return join({blobs_, digest_hex(digest)});
  }
  Result<std::string> blob(const Descriptor& descriptor) const;
  Group& group(const std::string& key);
  void offer(const std::string& key, ArchivedImage image, std::optional<size_t> rank);
  void refuse(const std::string& key, const Platform& platform);

  const ArchiveFiles& files_;
  const Platform& platform_;
  std::string_view blobs_ = kBlobs;
  std::vector<Group> groups_;
  std::optional<Error> skipped_;  // the first manifest that is no image, or is absent
  size_t manifests_ = 0;
};

// Docker 25 and containerd write both files. Only the layout has digests, and only manifest.json is
// sure to have all names.
Result<ArchiveCatalog> CatalogReader::run() {
  const bool has_layout = files_.has("index.json");
  const bool has_manifest = files_.has("manifest.json");
  if (!has_layout && !has_manifest)
    return fail(Code::kBadRequest,
                "neither a docker archive nor an OCI layout: no manifest.json, no index.json");
  if (has_layout) {
    Result<> read = read_layout();
    if (!read && !has_manifest) return std::move(read).error();
  }
  if (has_manifest) TRY(read_manifest_json());
  return collect();
}

Result<> CatalogReader::read_layout() {
  const std::string text = TRY(files_.text("index.json"));
  for (const Descriptor& entry : TRY(parse_manifest(text).with("index.json")).manifests) {
    // Unnamed entries are separate images, unless they are the platforms of one.
    const std::string unnamed = entry.platform ? "the image" : entry.digest;
    TRY(read_entry(entry, {entry.name.empty() ? unnamed : entry.name, entry.name, {}}));
  }
  return {};
}

Result<> CatalogReader::read_entry(const Descriptor& entry, Origin origin) {
  if (origin.digests.size() >= kIndexDepthMax || ++manifests_ > kManifestsMax)
    return fail(Code::kTooLarge, "image index too large or nested too deep");
  std::optional<size_t> rank;
  if (entry.platform) {
    if (entry.platform->os == "unknown") return {};  // an attestation
    rank = platform_rank(platform_, *entry.platform);
    if (!rank) refuse(origin.group, *entry.platform);
    if (!rank) return {};
  }
  // An export often keeps a multi-platform index with the manifests of one platform only.
  const bool is_absent = !files_.has(member_of(entry.digest));
  Result<std::string> text = blob(entry);
  Result<Manifest> manifest = text ? parse_manifest(*text) : std::move(text).error();
  if (!manifest) {
    const bool is_artifact = manifest.error().code == Code::kUnsupportedMediaType;
    if (!is_artifact && !(is_absent && !origin.digests.empty())) return std::move(manifest).error();
    if (!skipped_) skipped_ = std::move(manifest).error();
    return {};
  }
  origin.digests.push_back(entry.digest);
  if (!manifest->is_index) return read_manifest(*manifest, origin, rank);
  for (const Descriptor& child : manifest->manifests) {
    Origin nested = origin;
    if (origin.name.empty() && !child.name.empty()) nested.group = nested.name = child.name;
    TRY(read_entry(child, std::move(nested)));
  }
  return {};
}

Result<> CatalogReader::read_manifest(const Manifest& manifest,
                                      const Origin& origin,
                                      std::optional<size_t> rank) {
  ArchivedImage image;
  image.config = TRY(blob(manifest.config));
  image.root = TRY(parse_root_file_system(image.config));
  for (const Descriptor& layer : manifest.layers)
    image.layers.push_back({member_of(layer.digest), layer.digest, layer.size});
  if (!origin.name.empty()) image.names.push_back(origin.name);
  image.digests = origin.digests;
  offer(origin.group, std::move(image), rank);
  return {};
}

Result<> CatalogReader::read_manifest_json() {
  const std::string text = TRY(files_.text("manifest.json"));
  json::Tree tree;
  const json::Node root = TRY(tree.parse(text).with("manifest.json"));
  if (root.is_array()) {
    if (root.size() > kManifestsMax)
      return fail(Code::kTooLarge, "the archive has too many images");
    for (const json::Node entry : root)
      TRY(read_docker_entry(entry));
    return {};
  }
  blobs_ = {};  // skopeo's dir: format
  const Manifest manifest = TRY(parse_manifest(text));
  if (manifest.is_index)
    return fail(Code::kUnsupportedMediaType,
                "a multi-platform image in skopeo's dir: format is not supported; copy it to oci:");
  return read_manifest(manifest, {"the image", {}, {digest_of(text)}}, std::nullopt);
}

Result<> CatalogReader::read_docker_entry(json::Node entry) {
  ArchivedImage image;
  image.config = TRY(files_.text(std::string(go_field(entry, "Config").string())));
  for (const json::Node tag : go_field(entry, "RepoTags"))
    image.names.push_back(TRY(api::normal_image_name(tag.string())));
  for (Group& known : groups_) {
    if (!known.best || known.best->config != image.config) continue;
    for (const std::string& name : image.names)
      add_once(known.best->names, name);
    return {};
  }
  image.root = TRY(parse_root_file_system(image.config));
  for (const std::string& member : strings_of(go_field(entry, "Layers"))) {
    const std::string digest =
        member.starts_with(kBlobs) ? "sha256:" + member.substr(kBlobs.size()) : "";
    image.layers.push_back({member, digest, std::nullopt});
  }
  const std::string key = image.names.empty() ? digest_of(image.config) : image.names.front();
  offer(key, std::move(image), std::nullopt);
  return {};
}

Result<ArchiveCatalog> CatalogReader::collect() {
  ArchiveCatalog catalog;
  for (Group& each : groups_) {
    if (each.best)
      catalog.images.push_back(std::move(*each.best));
    else
      catalog.warnings.push_back(
          join({"skipped ", each.key, ": ", wrong_platform(platform_, each.offered).message}));
  }
  if (!catalog.images.empty()) return catalog;
  if (skipped_) return *skipped_;
  if (groups_.empty()) return fail(Code::kBadRequest, "the archive contains no image");
  return wrong_platform(platform_, groups_.front().offered);
}

Result<std::string> CatalogReader::blob(const Descriptor& descriptor) const {
  std::string text = TRY(files_.text(member_of(descriptor.digest)));
  TRY(verify_content(descriptor, text));
  return text;
}

Group& CatalogReader::group(const std::string& key) {
  const auto found = std::ranges::find(groups_, key, &Group::key);
  return found != groups_.end() ? *found : groups_.emplace_back(Group{key});
}

// `rank` is that of the index, which overrules the config: some builders misstate the latter.
void CatalogReader::offer(const std::string& key, ArchivedImage image, std::optional<size_t> rank) {
  if (!rank) rank = config_platform_rank(platform_, image.root.platform);
  if (!rank) return refuse(key, image.root.platform);
  Group& variants = group(key);
  if (variants.best && variants.best_rank <= *rank) return;
  variants.best = std::move(image);
  variants.best_rank = *rank;
}

void CatalogReader::refuse(const std::string& key, const Platform& platform) {
  std::string& offered = group(key).offered;
  if (offered.find(platform.text()) == std::string::npos)
    offered += join({offered.empty() ? "" : ", ", platform.text()});
}

}  // namespace

Result<ArchiveCatalog> read_catalog(const ArchiveFiles& files, const Platform& platform) {
  return CatalogReader(files, platform).run();
}

}  // namespace coracle::node
