// SPDX-License-Identifier: GPL-2.0-or-later
// The outcome of a gRPC call.
#pragma once

#include <cstdint>
#include <string>

namespace coracle::grpc {

// The numbers are those of the grpc-status header.
enum class StatusCode : uint8_t {
  kOk,
  kCanceled,
  kUnknown,
  kInvalidArgument,
  kDeadlineExceeded,
  kNotFound,
  kAlreadyExists,
  kPermissionDenied,
  kResourceExhausted,
  kFailedPrecondition,
  kAborted,
  kOutOfRange,
  kUnimplemented,
  kInternal,
  kUnavailable,  // also: the connection failed or was lost
  kDataLoss,
  kUnauthenticated,
};

struct Status {
  StatusCode code = StatusCode::kOk;
  std::string message = {};

  bool ok() const { return code == StatusCode::kOk; }
  std::string text() const;  // as Go prints it: "rpc error: code = NotFound desc = ..."
};

}  // namespace coracle::grpc
