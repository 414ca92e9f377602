// SPDX-License-Identifier: GPL-2.0-or-later
// Changes of objects as watchers of another version see them. Where a webhook converts, one change
// at a time is converted, for all who wait for it.
#pragma once

#include <memory>

#include "api/client.h"
#include "apiserver/extension/conversion.h"

namespace coracle::apiserver {

class ShownChanges final : public Conversion::Taker {
 public:
  class Reader {
   public:
    // Who waits may ask again; an error: who wants `as` cannot be told.
    virtual void on_shown(const api::Kind& as, const Error* why) = 0;

   protected:
    ~Reader() = default;
  };

  explicit ShownChanges(Reader& reader) : reader_(reader) {}

  // `change` itself if nothing is to be converted. Null: wait for on_shown().
  const api::Change* show(Parts& parts, const api::Change& change, const api::Kind& as);

 private:
  enum class Phase : uint8_t { kIdle, kAsking, kTelling };
  void on_converted(Texts& texts, const Error* why) override;
  Result<> take(Texts& texts);

  Reader& reader_;
  Phase phase_ = Phase::kIdle;
  const api::Kind* as_ = nullptr;
  api::Change change_;  // as `as_`, once it is converted
  std::unique_ptr<Conversion> conversion_;
};

}  // namespace coracle::apiserver
