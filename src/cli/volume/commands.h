// SPDX-License-Identifier: GPL-2.0-or-later
// The subcommands of `coracle volume`, one in each file.
#pragma once

#include <memory>
#include <string>

#include "cli/archive_file.h"
#include "cli/volume/claim.h"
#include "config/config.h"

namespace coracle::cli {

Result<> list_claims(VolumeApi& api, const Config& config);
Result<> export_claim(VolumeApi& api, Claim& claim, const std::string& path);
Result<> import_claim(VolumeApi& api,
                      Claim& claim,
                      const ArchiveInput& input,
                      const Config& config);
Result<> move_claim(VolumeApi& api, Claim& claim, const Config& config);

}  // namespace coracle::cli
