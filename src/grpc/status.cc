// SPDX-License-Identifier: GPL-2.0-or-later
#include "grpc/status.h"

#include "base/bytes.h"

namespace coracle::grpc {

std::string Status::text() const {
  constexpr std::string_view kNames =
      "OK,Canceled,Unknown,InvalidArgument,DeadlineExceeded,NotFound,AlreadyExists,"
      "PermissionDenied,ResourceExhausted,FailedPrecondition,Aborted,OutOfRange,Unimplemented,"
      "Internal,Unavailable,DataLoss,Unauthenticated";
  return join(
      {"rpc error: code = ", split(kNames, ',')[static_cast<size_t>(code)], " desc = ", message});
}

}  // namespace coracle::grpc
