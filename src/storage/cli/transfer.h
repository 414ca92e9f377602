// SPDX-License-Identifier: GPL-2.0-or-later
// Starts, follows and cancels a move or an import, which the cluster carries out.
#pragma once

#include <string>

#include "storage/cli/claim.h"

namespace coracle::cli {

class Transfer {
 public:
  // It stands for the transfer that the claim's volume records, until begin() is called.
  Transfer(VolumeApi& api, const Claim& claim)
      : api_(api),
        claim_(claim),
        volume_name_(object_name(claim.volume())),
        state_(api::transfer_of(claim.volume())) {}

  const api::VolumeTransfer& state() const { return state_; }
  Result<> begin(api::VolumeTransfer wanted);  // It fills in the ID, the phase and `from`.
  Result<> ignore_budgets();                   // in a transfer that is under way
  Result<> wait_for_target();                  // until it knows of the transfer
  Result<> wait_until_completed();
  // Fails if it is too late, and with the transfer's own error if that has failed before.
  Result<> cancel(std::string_view reason);

 private:
  Result<> refresh();

  VolumeApi& api_;
  const Claim& claim_;
  const std::string volume_name_;
  api::VolumeTransfer state_;
  Document volume_;
};

}  // namespace coracle::cli
