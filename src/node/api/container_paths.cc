// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/container_paths.h"

#include "base/bytes.h"

namespace coracle::node {

std::string bundle_path(const NodeFiles& files, const std::string& uid, const std::string& id) {
  return join({files.pod_directory(uid), "/containers/", id});
}

std::string log_path(const NodeFiles& files,
                     const std::string& uid,
                     const std::string& container,
                     int64_t attempt) {
  return join(
      {files.pod_directory(uid), "/logs/", container, "/", std::to_string(attempt), ".log"});
}

std::string termination_path(const NodeFiles& files,
                             const std::string& uid,
                             const std::string& id) {
  return bundle_path(files, uid, id) + "/termination-log";
}

std::string shm_path(const NodeFiles& files, const std::string& uid) {
  return files.pod_run_directory(uid) + "/shm";
}

}  // namespace coracle::node
