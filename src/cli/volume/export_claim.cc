// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/api/claim_settings.h"
#include "backup/api/protocol.h"
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/progress_bar.h"
#include "cli/volume/api_stream.h"
#include "cli/volume/commands.h"
#include "node/image/space_guard.h"
#include "port/linux/os_error.h"

namespace coracle::cli {
namespace {

Error incomplete_export(VolumeApi& api, const Claim& claim, const Error& error) {
  const Result<std::string> cause = api.session().get(
      volume_route(claim.node_name(), object_name(claim.volume()), backup::kExportErrorRequest));
  return refused(
      {"the archive is incomplete: ", cause && !cause->empty() ? *cause : error.message});
}

// The node answers 202 until it has the claim's files as of one instant.
Result<> open_export(VolumeApi& api, const Claim& claim, ApiStream& stream) {
  const Duration freeze_limit = TRY(backup::claim_freeze_limit(claim.object()));
  const std::string request =
      join({backup::kArchiveRequest, "?id=", std::to_string(api.machine().random().next()),
            "&freeze=", std::to_string(freeze_limit.ms())});
  Result<> opened;
  do {
    opened = stream.open(volume_route(claim.node_name(), object_name(claim.volume()), request));
  } while (!opened && stream.status() == 202);
  return opened;
}

}  // namespace

Result<> export_claim(VolumeApi& api, Claim& claim, const std::string& path) {
  for (const std::string_view suffix : {".gz", ".tgz", ".zst", ".xz", ".bz2", ".zip"}) {
    if (path.ends_with(suffix))
      return refused({"compression is not supported; export to - and pipe that into gzip or zstd"});
  }
  TRY(claim.check_readable());
  ApiStream stream(api);
  TRY(open_export(api, claim, stream));
  ArchiveOutput output(path);
  TRY(output.open());
  uint64_t bytes = 0;
  for (ProgressBar progress;;) {
    const Result<std::string> piece = stream.read();
    if (!piece) return incomplete_export(api, claim, piece.error());
    if (piece->empty()) break;
    TRY(output.write(*piece));
    progress.show_bytes(bytes += piece->size(), 0);
  }
  TRY(output.commit(api.machine().disk()));
  print_error(join({"exported ", claim.name(), " from node ", claim.node_name(), ": ",
                    node::human_size(bytes), "\n"}));
  return {};
}

}  // namespace coracle::cli
