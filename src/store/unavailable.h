// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "base/result.h"

namespace coracle::store {

// Becomes a 503 with the header Retry-After.
inline Error unavailable(std::string message, uint32_t retry_after_s = 1) {
  Error error = fail(Code::kUnavailable, std::move(message));
  error.retry_after_s = retry_after_s;
  return error;
}

}  // namespace coracle::store
