// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/result.h"

namespace coracle {

Error Error::with(std::string_view context) && {
  message = std::string(context) + ": " + message;
  return std::move(*this);
}

Error fail(Code code, std::string message) {
  return Error{code, std::move(message), {}, 0};
}

Error fail_with_literal(Code code, const char* message) {
  return fail(code, std::string(message));
}

Error* box_error(Error&& error) {
  return new Error(std::move(error));
}

Error* box_error(const Error& error) {
  return new Error(error);
}

void free_error(Error* boxed) {
  delete boxed;
}

}  // namespace coracle
