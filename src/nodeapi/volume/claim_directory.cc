// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/volume/claim_directory.h"

#include "node/volume/volume_directory.h"

namespace coracle::nodeapi {

void ClaimDirectory::open(const std::string& volume) {
  const VolumeView view = host_.view(volume);
  const bool is_local = view.is_served_here && view.unsupported_type.empty();
  auto locate = [&disk = host_.node.ports.disk, data = host_.node.options.data_directory,
                 path = host_.storage_path(volume),
                 text = std::string(is_local ? view.object->text() : "")] {
    json::Tree tree;
    const Result<json::Node> root = tree.parse(text);
    return root ? node::VolumeDirectory(disk, data, *root).path() : path;
  };
  queue_.submit(jobs_, port::make_job(port::IfCancelled::kSkip, std::move(locate),
                                      [this](const std::string& path) {
                                        listener_.on_directory_opened(path);
                                      }));
}

}  // namespace coracle::nodeapi
