// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/shared_images.h"

#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr size_t kSharedImagesBytesMax = 16 * 1024;  // Every node gets them with the Node.

}  // namespace

TagAuthority TagAuthority::of(json::Node node) {
  const json::Node metadata = node["metadata"];
  return {static_cast<bool>(metadata["labels"][kServerNodeLabel]),
          std::string(metadata["annotations"][kSharedImagesAnnotation].string())};
}

bool TagAuthority::may_offer(std::string_view name) const {
  return is_server || join({" ", shared_images}).find(join({" ", name, "="})) != std::string::npos;
}

bool TagAuthority::vouches_for(std::string_view name, std::string_view id) const {
  return is_server || has_word(shared_images, ' ', join({name, "=", id}));
}

void TagAuthority::record(std::string_view name, std::string_view id) {
  const std::string prefix = join({name, "="});
  std::string kept;
  size_t bytes = shared_images.size();
  for (const std::string_view entry : split(shared_images, ' ')) {
    if (!entry.empty() && !entry.starts_with(prefix) && bytes <= kSharedImagesBytesMax)
      kept += join({entry, " "});
    bytes -= std::min(bytes, entry.size() + 1);
  }
  shared_images = join({kept, prefix, id});
}

}  // namespace coracle::api
