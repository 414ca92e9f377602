// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/bytes.h"
#include "cli/io/command_io.h"
#include "cli/io/pause.h"
#include "cli/io/printable.h"
#include "storage/cli/archive_upload.h"
#include "storage/cli/commands.h"
#include "storage/cli/replacement.h"

namespace coracle::cli {
namespace {

// `tar -c /config` in a container puts the claim's files below `config`. That folder becomes the
// root if Pods mount the claim there, unless the claim has such a folder of its own.
std::string choose_archive_root(const std::string& folder,
                                const Claim& claim,
                                const Replacement& replacement) {
  if (folder.empty()) return {};
  const std::string top = folder.substr(0, folder.find('/'));
  for (const std::string& path : claim.mount_paths()) {
    if ((folder != path && !folder.starts_with(path + "/")) || !replacement.lacks_entry(top))
      continue;
    print_error(
        join({"The archive holds the folder /", printable(path),
              ", where Pods mount the claim, so the claim gets what is in that folder.\n"}));
    return path;
  }
  print_error(join({"warning: everything in the archive is in the folder ", printable(folder),
                    ", which becomes a folder in the claim. To import only what is in it, create "
                    "the archive with `tar -c -C DIR .`\n"}));
  return {};
}

}  // namespace

Result<> import_claim(VolumeApi& api,
                      Claim& claim,
                      const ArchiveInput& input,
                      const Config& config) {
  ArchiveUpload upload(input);
  TRY(upload.check_format());
  pause(api.machine(), {});  // Opening the input may have taken long; this updates the time.
  Replacement replacement(api, claim, config);
  TRY(replacement.prepare(config.target_node));
  Transfer transfer(api, claim);
  TRY(transfer.begin(replacement.wanted_transfer()));
  const std::string& target = transfer.state().to;
  ApiStream stream(api);
  Result<> sent = transfer.wait_for_target();
  if (sent)
    sent = stream.open(
        volume_route(target, object_name(claim.volume()), "upload?id=" + transfer.state().id),
        api::kUploadProtocol);
  if (sent) sent = upload.send(stream);
  if (sent) sent = upload.finish(choose_archive_root(upload.only_folder(), claim, replacement));
  if (!sent) {
    TRY(transfer.cancel(sent.error().message));
    return refused({sent.error().message});
  }
  TRY(transfer.wait_until_completed());
  print(join({"imported ", claim.name(), " on node ", target, "\n"}));
  replacement.print_way_back();
  return {};
}

}  // namespace coracle::cli
