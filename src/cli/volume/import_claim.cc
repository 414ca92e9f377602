// SPDX-License-Identifier: GPL-2.0-or-later
#include <array>

#include "api/pod/claims.h"
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/pause.h"
#include "cli/progress_bar.h"
#include "cli/volume/api_stream.h"
#include "cli/volume/commands.h"
#include "cli/volume/replicas.h"
#include "cli/volume/transfer.h"
#include "node/image/decompress.h"

namespace coracle::cli {
namespace {

class ShownInput final : public node::ByteSource {
 public:
  explicit ShownInput(const ArchiveInput& input) : input_(input) {}
  Result<size_t> read(char* out, size_t bytes) override {
    Result<size_t> got = input_.bytes->read(out, bytes);
    if (got) progress_.show_bytes(done_ += *got, input_.size);
    return got;
  }

 private:
  const ArchiveInput& input_;
  ProgressBar progress_;
  uint64_t done_ = 0;
};

// Each frame follows its length, and an empty one is the end.
Result<> upload_archive(const ArchiveInput& input, ApiStream& stream) {
  ShownInput shown(input);
  node::DecompressedSource archive(shown);
  std::array<char, 64 * 1024> buffer;
  for (size_t got = 1; got > 0;) {
    got = TRY(archive.read(buffer.data(), buffer.size()));
    std::string frame;
    put_u32(frame, static_cast<uint32_t>(got));
    TRY(stream.write(frame.append(buffer.data(), got)));
  }
  return {};
}

// A replicated claim is imported on whichever of its nodes may write.
Result<std::string> prepare_target(VolumeApi& api, Claim& claim, const Config& config) {
  if (!claim.is_replicated()) {
    std::string target(config.target_node.empty() ? claim.node_name() : config.target_node);
    if (target.empty()) return refused({"the claim has no node yet; name one with --to"});
    TRY(claim.check_target(target, config.force));
    if (!claim.volume()) TRY(claim.bind_on(target));
    if (!claim.is_replicated()) return target;
  }
  TRY(prepare_replicas_for_import(api, claim, config));
  TRY(claim.check_readable());
  TRY(claim.check_target(claim.node_name(), config.force));
  return std::string(claim.node_name());
}

}  // namespace

Result<> import_claim(VolumeApi& api,
                      Claim& claim,
                      const ArchiveInput& input,
                      const Config& config) {
  pause(api.machine(), {});  // Opening the input may have taken long; this updates the time.
  const std::string target = TRY(prepare_target(api, claim, config));
  const bool leaves_data =
      claim.node() && claim.node_name() != target &&
      claim.volume()["metadata"]["annotations"][api::kDirectoryCreated].string() != "false";
  if (leaves_data && !config.force)
    return refused(
        {"the claim has data on node ", claim.node_name(), "; use --force to replace them"});
  Transfer transfer(api, claim);
  TRY(transfer.begin(config.force ? api::TransferKind::kReplace : api::TransferKind::kImport,
                     target));
  ApiStream stream(api);
  Result<> sent = transfer.wait_for_target();
  if (sent)
    sent = stream.open(
        volume_route(target, object_name(claim.volume()), "upload?id=" + transfer.state().id),
        api::kUploadProtocol);
  if (sent) sent = upload_archive(input, stream);
  if (!sent) {
    TRY(transfer.cancel(sent.error().message));
    return refused({sent.error().message});
  }
  TRY(transfer.wait_until_completed());
  print(join({"imported ", claim.name(), " on node ", target, "\n"}));
  if (!leaves_data) return {};
  print_error(join({"Node ", claim.node_name(),
                    " keeps the old copy. If it is dead, delete its Node, or a StatefulSet waits "
                    "for its Pod there.\n"}));
  return {};
}

}  // namespace coracle::cli
