// SPDX-License-Identifier: GPL-2.0-or-later
// The steps that `import` and `recover` share: both replace the files of a claim.
#pragma once

#include <string>

#include "config/config.h"
#include "storage/cli/transfer.h"

namespace coracle::cli {

class Replacement {
 public:
  Replacement(VolumeApi& api, Claim& claim, const Config& config)
      : api_(api),
        claim_(claim),
        config_(config) {}

  // Chooses the node unless one is given, binds a Pending claim, and prints what will be replaced.
  Result<> prepare(std::string_view node);
  const std::string& node() const { return node_; }
  api::VolumeTransfer wanted_transfer() const;
  // True only if the node has said that the claim has no entry of this name at its top.
  bool lacks_entry(std::string_view name) const;
  void print_way_back() const;  // after the transfer

 private:
  Result<> choose_node(std::string_view node);
  Result<> describe_present_data();

  VolumeApi& api_;
  Claim& claim_;
  const Config& config_;
  std::string node_;
  Document contents_;         // It is empty if the node could not tell.
  bool leaves_copy_ = false;  // on the claim's present node
};

}  // namespace coracle::cli
