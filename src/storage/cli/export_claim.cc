// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/space_guard.h"
#include "backup/api/claim_settings.h"
#include "backup/api/protocol.h"
#include "base/bytes.h"
#include "cli/io/command_io.h"
#include "cli/io/progress_bar.h"
#include "storage/cli/api_stream.h"
#include "storage/cli/commands.h"

namespace coracle::cli {
namespace {

Result<std::string> last_export_error(VolumeApi& api, const Claim& claim) {
  return api.session().get(
      volume_route(claim.node_name(), object_name(claim.volume()), backup::kExportErrorRequest));
}

Error incomplete_export(VolumeApi& api, const Claim& claim, const Error& error) {
  const Result<std::string> cause = last_export_error(api, claim);
  return refused(
      {"the archive is incomplete: ", cause && !cause->empty() ? *cause : error.message});
}

// A node that lacks this request would send files of different times, and call that a success.
Result<> check_node_fixes_an_instant(VolumeApi& api, const Claim& claim) {
  const Result<std::string> answer = last_export_error(api, claim);
  if (answer || api.session().status() != 404) return {};
  return refused(
      {"node ", claim.node_name(), " cannot export the files as of one instant; upgrade it"});
}

// The node answers 202 until it has the claim's files as of one instant.
Result<> open_export(VolumeApi& api, const Claim& claim, ApiStream& stream) {
  const Duration freeze_limit =
      TRY(backup::claim_freeze_limit(claim.object())).value_or(backup::kDefaultFreezeLimit);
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
  TRY(check_node_fixes_an_instant(api, claim));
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
