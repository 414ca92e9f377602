// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/bytes.h"
#include "cli/io/command_io.h"
#include "storage/cli/commands.h"
#include "storage/cli/replicas.h"
#include "storage/cli/transfer.h"

namespace coracle::cli {

Result<> move_claim(VolumeApi& api, Claim& claim, const Config& config) {
  const std::string& target = config.target_node;
  Transfer transfer(api, claim);
  const api::VolumeTransfer& state = transfer.state();
  const bool ignores_budgets = config.force || config.disable_eviction;
  if (state.needs_target() && state.from == target) {
    TRY(transfer.cancel("cancelled"));
  } else if (state.needs_target() && state.to == target) {
    if (ignores_budgets) TRY(transfer.ignore_budgets());
    TRY(transfer.wait_until_completed());
  } else if (claim.is_replicated()) {
    return move_replica(api, claim, config);
  } else if (claim.volume()["spec"]["nfs"]) {
    return refused({"an NFS volume is on no node"});
  } else if (claim.node_name() != target) {
    TRY(claim.check_readable());
    TRY(claim.check_target(target, config.force));
    TRY(transfer.begin({.to = target, .ignores_budgets = ignores_budgets}));
    print_error(join({"The move continues without this command. To cancel it, move the claim to ",
                      state.from, ".\n"}));
    TRY(transfer.wait_until_completed());
  }
  print(join({claim.name(), " is on node ", target, "\n"}));
  return {};
}

}  // namespace coracle::cli
