// SPDX-License-Identifier: GPL-2.0-or-later
// The route of api/commands/remote_commands.h. Admission does not apply, so that a broken webhook
// cannot prevent a diagnosis.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// Whether another server passes on a command that it has authorized.
bool is_relayed_command(const Request& request);
bool is_read_only_command(const Request& request);

Result<Next> run_command(Parts& parts, Exchange& exchange);

}  // namespace coracle::apiserver
