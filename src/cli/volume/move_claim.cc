// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/volume/commands.h"
#include "cli/volume/replicas.h"
#include "cli/volume/transfer.h"

namespace coracle::cli {

Result<> move_claim(VolumeApi& api, Claim& claim, const Config& config) {
  const std::string& target = config.target_node;
  Transfer transfer(api, claim);
  const api::VolumeTransfer& state = transfer.state();
  if (state.needs_target() && state.from == target) {
    TRY(transfer.cancel("cancelled"));
  } else if (state.needs_target() && state.to == target) {
    TRY(transfer.wait_until_completed());
  } else if (claim.is_replicated()) {
    return move_replica(api, claim, config);
  } else if (claim.node_name() != target) {
    TRY(claim.check_readable());
    TRY(claim.check_target(target, config.force));
    TRY(transfer.begin(api::TransferKind::kMove, target));
    print_error(join({"The move continues without this command. To cancel it, move the claim to ",
                      state.from, ".\n"}));
    TRY(transfer.wait_until_completed());
  }
  print(join({claim.name(), " is on node ", target, "\n"}));
  return {};
}

}  // namespace coracle::cli
