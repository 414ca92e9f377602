// SPDX-License-Identifier: GPL-2.0-or-later
// Result<T>: a value or an Error. It has a part of std::expected's interface, but keeps the Error
// on the heap, so that a Result stays small.
//
// Three classes of error, never mixed: operating errors and user errors travel in a Result;
// programmer errors are ASSERTs. An Error's Code maps 1:1 to a Kubernetes Status reason and HTTP
// code (apimachinery pkg/apis/meta/v1/types.go, StatusReason); `causes` become
// Status.details.causes.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/assert.h"

namespace coracle {

enum class Code : uint8_t {
  kBadRequest,            // 400 BadRequest
  kUnauthorized,          // 401 Unauthorized
  kForbidden,             // 403 Forbidden
  kNotFound,              // 404 NotFound
  kMethodNotAllowed,      // 405 MethodNotAllowed
  kNotAcceptable,         // 406 NotAcceptable
  kAlreadyExists,         // 409 AlreadyExists
  kConflict,              // 409 Conflict
  kExpired,               // 410 Expired
  kTooLarge,              // 413 RequestEntityTooLarge
  kUnsupportedMediaType,  // 415 UnsupportedMediaType
  kInvalid,               // 422 Invalid, with causes
  kTooManyRequests,       // 429 TooManyRequests
  kInternal,              // 500 InternalError
  kCorrupt,               // 500 StorageReadError: a checksum did not match
  kUnavailable,           // 503 ServiceUnavailable
  kTimeout,               // 504 Timeout: outcome unknown
  kIo,                    // an operating-system call failed; 500 if it reaches a client
};

// One field error. reason is a CauseType of upstream (FieldValueInvalid, FieldValueRequired,
// FieldValueDuplicate, FieldValueNotSupported, FieldValueForbidden, FieldValueTooLong, ...).
struct Cause {
  std::string reason;
  std::string message;
  std::string field;
  bool is_unsupported = false;  // Upstream accepts the field. Clients are not sent this.
};

struct Error {
  Code code = Code::kInternal;
  std::string message;
  std::vector<Cause> causes;
  uint32_t retry_after_s = 0;  // > 0: Retry-After header and details.retryAfterSeconds

  // Adds context once, at a room's border: "open store: no space left on device".
  [[nodiscard]] Error with(std::string_view context) &&;
};

// Not inline: there are thousands of calls.
Error fail(Code code, std::string message);
Error fail_with_literal(Code code, const char* message);
template <size_t N>
Error fail(Code code, const char (&message)[N]) {
  return fail_with_literal(code, message);
}

struct Nothing {};

// An Error on the heap, which its receiver owns. It keeps a Result small, and lets TRY pass an
// error on by copying one pointer.
struct BoxedError {
  Error* error;
};
[[gnu::returns_nonnull]] Error* box_error(Error&& error);
[[gnu::returns_nonnull]] Error* box_error(const Error& error);
void free_error(Error* boxed);

template <class T = Nothing>
class [[nodiscard]] Result {
 public:
  Result() requires std::is_same_v<T, Nothing> : value_() {}
  Result(T value) : value_(std::move(value)) {}               // NOLINT: implicit by design
  Result(BoxedError boxed) : error_(not_null(boxed.error)) {  // NOLINT: implicit by design
    // GCC keeps a small value in registers, and would warn that TRY reads it uninitialized.
    constexpr size_t kBytes = sizeof(T);  // NOLINT(bugprone-sizeof-expression): T may be a pointer
    if constexpr (!std::is_empty_v<T> && kBytes <= 16)
      __builtin_memset(static_cast<void*>(&value_), 0, kBytes);
  }
  Result(Error&& error) : Result(BoxedError{box_error(std::move(error))}) {}  // NOLINT: likewise
  Result(const Error& error) : Result(BoxedError{box_error(error)}) {}        // NOLINT: likewise

  // A Result that was moved from still says whether it has failed.
  Result(Result&& other) noexcept {
    if (other)
      std::construct_at(&value_, std::move(other.value_));
    else
      error_ = not_null(box_error(std::move(*other.error_)));
  }
  Result(const Result& other) requires std::is_copy_constructible_v<T> {
    if (other)
      std::construct_at(&value_, other.value_);
    else
      error_ = not_null(box_error(*other.error_));
  }
  Result& operator=(Result other) noexcept {
    std::destroy_at(this);
    std::construct_at(this, std::move(other));
    return *this;
  }
  ~Result() {
    if (has_value())
      std::destroy_at(&value_);
    else
      free_error(error_);
  }

  bool has_value() const { return error_ == nullptr; }
  explicit operator bool() const { return has_value(); }

  T& value() & {
    ASSERT(has_value());
    return value_;
  }
  const T& value() const& {
    ASSERT(has_value());
    return value_;
  }
  T&& value() && {
    ASSERT(has_value());
    return std::move(value_);
  }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }
  Error& error() & {
    ASSERT(!has_value());
    return *error_;
  }
  const Error& error() const& {
    ASSERT(!has_value());
    return *error_;
  }
  Error&& error() && {
    ASSERT(!has_value());
    return std::move(*error_);
  }

  [[nodiscard]] Result with(std::string_view context) && {
    if (has_value()) return std::move(*this);
    return std::move(error()).with(context);
  }

 private:
  template <class>
  friend union TriedResult;

  // Compilers and analyzers would otherwise see a path on which a failed Result has a value.
  static Error* not_null(Error* error) {
    if (error == nullptr) std::unreachable();
    return error;
  }

  Error* error_ = nullptr;
  union {
    T value_;
  };
};

// For TRY, which takes either the error or the value. Nothing is then left to destroy, which saves
// two calls at each of thousands of places.
template <class Tried>
union TriedResult {
  ~TriedResult() {}  // NOLINT(modernize-use-equals-default): that one would be deleted
  BoxedError take_error() { return {result.error_}; }
  auto take_value() {
    auto value = std::move(result.value_);
    std::destroy_at(&result.value_);
    return value;
  }

  Tried result;
};
template <class Tried>
TriedResult(Tried) -> TriedResult<Tried>;

}  // namespace coracle

// Evaluates to the value, or returns the error from the calling function.
#define TRY(expression)                                       \
  __extension__({                                             \
    ::coracle::TriedResult try_result_{(expression)};         \
    if (!try_result_.result) return try_result_.take_error(); \
    try_result_.take_value();                                 \
  })
