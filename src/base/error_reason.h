// SPDX-License-Identifier: GPL-2.0-or-later
// Reasons of errors that are more exact than their Code. Callers decide by these, and never by the
// text of a message.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"

namespace coracle {

inline constexpr std::string_view kReadOnlyFileSystem = "ReadOnlyFileSystem";
inline constexpr std::string_view kInputOutputError = "InputOutputError";
inline constexpr std::string_view kNoSpaceLeft = "NoSpaceLeft";
inline constexpr std::string_view kPatchTestFailed = "PatchTestFailed";
inline constexpr std::string_view kLogDamaged = "LogDamaged";
inline constexpr std::string_view kStorePointerDamaged = "StorePointerDamaged";  // store/current
inline constexpr std::string_view kSecretsKeyUnusable = "SecretsKeyUnusable";

inline Error with_reason(Error error, std::string_view reason) {
  error.causes.push_back({std::string(reason), error.message, {}});
  return error;
}

inline bool has_reason(const Error& error, std::string_view reason) {
  return std::ranges::find(error.causes, reason, &Cause::reason) != error.causes.end();
}

}  // namespace coracle
