// SPDX-License-Identifier: GPL-2.0-or-later
// The types of Secrets that several modules recognize.
#pragma once

#include <string_view>

namespace coracle::api {

inline constexpr std::string_view kBootstrapTokenType = "bootstrap.kubernetes.io/token";
inline constexpr std::string_view kAccountTokenType = "kubernetes.io/service-account-token";

}  // namespace coracle::api
