// SPDX-License-Identifier: GPL-2.0-or-later
// The resource of the SubjectAccessReview with which a node asks whether another may get an image
// from it. The name is the image's reference in normal form. No such objects are served.
#pragma once

#include <string_view>

namespace coracle::api {

inline constexpr std::string_view kImageAccessGroup = "coracle.io";
inline constexpr std::string_view kImageAccessResource = "images";

}  // namespace coracle::api
