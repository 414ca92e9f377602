// SPDX-License-Identifier: GPL-2.0-or-later
// The manifest files of one server.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "manifests/api/manifest_file.h"
#include "manifests/controller/manifest_record.h"

namespace coracle::cluster {

struct ManifestFile {
  std::string path;
  std::string digest;  // of its objects, without comments and layout; empty: it is unreadable
  std::vector<api::ManifestObject> objects;
};

struct ManifestScan {
  std::map<std::string, ManifestFile> files;  // by the name below their directory
  std::vector<std::string> problems;          // each names a path
  bool is_complete = true;                    // every directory and every manifest could be read
  bool is_reachable = true;  // false: a mount, which no watch reports, may make it complete
};

// A file hides those of the same name in earlier directories. If a directory cannot be listed, no
// file is returned. May be called on any thread.
ManifestScan scan_manifests(port::Disk& disk, const std::vector<std::string>& directories);

ManifestObjectId id_of(const api::ManifestObject& object);

}  // namespace coracle::cluster
