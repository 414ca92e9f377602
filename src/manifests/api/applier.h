// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include "api/client.h"

namespace coracle::api {

// A client that can do server-side apply.
class ApplyingClient : public Client {
 public:
  // Like `kubectl apply --server-side --force-conflicts`. The verb of `call` is not read, and its
  // kind may be any version that is served.
  virtual Handle apply(Call call, std::string field_manager, AnswerCallback done) = 0;
  // A dry run of creating the object of `call`, as if none of that name existed.
  virtual Handle try_replacement(Call call, AnswerCallback done) = 0;

 protected:
  ~ApplyingClient() = default;
};

}  // namespace coracle::api
