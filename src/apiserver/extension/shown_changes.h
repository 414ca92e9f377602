// SPDX-License-Identifier: GPL-2.0-or-later
// Changes of objects as watchers of another version see them. Where a webhook converts, one change
// at a time is converted, for all who wait for it.
#pragma once

#include <memory>

#include "api/client.h"
#include "apiserver/extension/conversion.h"
#include "base/callback.h"

namespace coracle::apiserver {

class ShownChanges final {
 public:
  // Who waits may ask again; an error: who wants `as` cannot be told.
  using ShownCallback = Callback<const api::Kind&, const Error*>;

  explicit ShownChanges(ShownCallback on_shown) : on_shown_(std::move(on_shown)) {}

  // `change` itself if nothing is to be converted. Null: wait for on_shown().
  const api::Change* show(Parts& parts, const api::Change& change, const api::Kind& as);

 private:
  enum class Phase : uint8_t { kIdle, kAsking, kTelling };
  void on_converted(Texts& texts, const Error* why);
  Result<> take(Texts& texts);

  ShownCallback on_shown_;
  Phase phase_ = Phase::kIdle;
  const api::Kind* as_ = nullptr;
  api::Change change_;  // as `as_`, once it is converted
  std::unique_ptr<Conversion> conversion_;
};

}  // namespace coracle::apiserver
