// SPDX-License-Identifier: GPL-2.0-or-later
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
  Document status;
  static_cast<void>(api.get_status(claim.node_name(), object_name(claim.volume()), status));
  const std::string_view cause = status.root["exportError"].string();
  return refused({"the archive is incomplete: ", cause.empty() ? error.message : cause});
}

}  // namespace

Result<> export_claim(VolumeApi& api, Claim& claim, const std::string& path) {
  for (const std::string_view suffix : {".gz", ".tgz", ".zst", ".xz", ".bz2", ".zip"}) {
    if (path.ends_with(suffix))
      return refused({"compression is not supported; export to - and pipe that into gzip or zstd"});
  }
  TRY(claim.check_readable());
  ApiStream stream(api);
  TRY(stream.open(volume_route(claim.node_name(), object_name(claim.volume()), "archive")));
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
