// SPDX-License-Identifier: GPL-2.0-or-later
// Files of objects as people write them for `kubectl apply -f`: YAML with any number of documents,
// or JSON, in UTF-8 or UTF-16. Both functions may be called on any thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "port/disk.h"

namespace coracle::api {

// A line that begins so names the namespace of the following objects that have none.
inline constexpr std::string_view kNamespaceComment = "# coracle.io/namespace:";

struct ManifestObject {
  size_t line = 0;  // where its document begins
  std::string api_version;
  std::string kind;
  std::string ns;  // may be empty
  std::string name;
  std::string json;
};

struct ManifestListing {
  std::vector<std::string> files;    // *.yaml, *.yml and *.json, relative to the directory, sorted
  std::vector<std::string> skipped;  // other files, except hidden ones and editors' backups
  // What cannot be examined and may be a directory of manifests, each with the cause.
  std::vector<std::pair<std::string, std::string>> unreachable;
};

// With subdirectories. A directory that does not exist is empty, unless a link leads to it.
Result<ManifestListing> list_manifests(port::Disk& disk, const std::string& directory);

// The items of a List count as objects. A file with comments only has none; an empty file is an
// error, because that is what a power cut leaves. Errors begin with "line N: ".
Result<std::vector<ManifestObject>> parse_manifest(std::string_view bytes);
Result<std::vector<ManifestObject>> read_manifest(port::Disk& disk, const std::string& path);

// On each object that the manifests folder has applied.
inline constexpr std::string_view kManifestAnnotation = "coracle.io/manifest";

}  // namespace coracle::api
