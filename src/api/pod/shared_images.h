// SPDX-License-Identifier: GPL-2.0-or-later
// Whose word counts for what a tag contains while its registry does not deliver it. A server holds
// the cluster's keys, so its word does. An agent's counts only for an image that an administrator
// has loaded onto it, which an annotation of its Node records. The node cannot change that.
#pragma once

#include <string>
#include <string_view>

#include "json/tree.h"

namespace coracle::api {

inline constexpr std::string_view kServerNodeLabel = "node-role.kubernetes.io/control-plane";
// NAME=ID for each image, separated by spaces, the newest last.
inline constexpr std::string_view kSharedImagesAnnotation = "coracle.io/shared-images";

struct TagAuthority {
  static TagAuthority of(json::Node node);

  bool may_offer(std::string_view name) const;
  bool vouches_for(std::string_view name, std::string_view id) const;
  void record(std::string_view name, std::string_view id);

  bool is_server = false;
  std::string shared_images = {};  // as in the annotation
};

}  // namespace coracle::api
