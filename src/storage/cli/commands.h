// SPDX-License-Identifier: GPL-2.0-or-later
// The subcommands of `coracle volume`.
#pragma once

#include <string>

#include "cli/io/archive_file.h"
#include "config/config.h"
#include "storage/cli/claim.h"

namespace coracle::cli {

Result<> list_claims(VolumeApi& api, const Config& config);
Result<> export_claim(VolumeApi& api, Claim& claim, const std::string& path);
// `input` is any stream of a tar archive, which may be compressed. No terminal is needed.
Result<> import_claim(VolumeApi& api,
                      Claim& claim,
                      const ArchiveInput& input,
                      const Config& config);
Result<> move_claim(VolumeApi& api, Claim& claim, const Config& config);
// These three are in kept_data.cc. recover_claim() loads the claim, or creates it.
Result<> list_kept_data(VolumeApi& api, const Config& config);
Result<> recover_claim(VolumeApi& api, Claim& claim, std::string_view id, const Config& config);
Result<> discard_kept_data(VolumeApi& api, std::string_view id);

}  // namespace coracle::cli
