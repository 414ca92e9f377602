// SPDX-License-Identifier: GPL-2.0-or-later
#include "manifests/controller/manifest_scan.h"

#include "base/bytes.h"
#include "pki/digest.h"

namespace coracle::cluster {

namespace {

Result<> load_manifest(port::Disk& disk, ManifestFile& file) {
  std::vector<api::ManifestObject> objects = TRY(api::read_manifest(disk, file.path));
  pki::Sha256 digest;
  std::map<ManifestObjectId, size_t> lines;
  for (const api::ManifestObject& object : objects) {
    const auto [first, is_new] = lines.emplace(id_of(object), object.line);
    if (!is_new)
      return fail(Code::kBadRequest,
                  join({"line ", std::to_string(object.line), ": ", object.kind, " \"", object.name,
                        "\" is already defined at line ", std::to_string(first->second)}));
    digest.add(object.json);
  }
  file.digest = hex(digest.finish().substr(0, 16));
  file.objects = std::move(objects);
  return {};
}

}  // namespace

ManifestScan scan_manifests(port::Disk& disk, const std::vector<std::string>& directories) {
  ManifestScan scan;
  for (const std::string& directory : directories) {
    const Result<api::ManifestListing> listing = api::list_manifests(disk, directory);
    if (!listing) return {{}, {join({directory, ": ", listing.error().message})}, false, false};
    for (const std::string& name : listing->files)
      scan.files[name].path = join({directory, "/", name});
    for (const std::string& name : listing->skipped)
      scan.problems.push_back(
          join({directory, "/", name,
                ": not read, because its name does not end with .yaml, .yml or .json"}));
    for (const auto& [name, cause] : listing->unreachable) {
      scan.problems.push_back(join({directory, "/", name, ": ", cause}));
      scan.is_complete = false;
      scan.is_reachable = false;
    }
  }
  for (auto& [name, file] : scan.files) {
    const Result<> loaded = load_manifest(disk, file);
    if (loaded) continue;
    scan.problems.push_back(join({file.path, ": ", loaded.error().message}));
    scan.is_complete = false;
    if (loaded.error().code != Code::kBadRequest) scan.is_reachable = false;
  }
  return scan;
}

ManifestObjectId id_of(const api::ManifestObject& object) {
  return {std::string(api::parse_group_version(object.api_version).group), object.kind, object.ns,
          object.name};
}

}  // namespace coracle::cluster
