// SPDX-License-Identifier: GPL-2.0-or-later
// The pull policy of a container or an image volume that names none.
#pragma once

#include <string_view>

namespace coracle::api {

std::string_view default_pull_policy(std::string_view image);

}  // namespace coracle::api
