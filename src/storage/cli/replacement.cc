// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/cli/replacement.h"

#include "api/pod/claims.h"
#include "archive/space_guard.h"
#include "base/bytes.h"
#include "cli/io/command_io.h"
#include "cli/io/printable.h"
#include "storage/cli/replicas.h"

namespace coracle::cli {
namespace {

constexpr size_t kShownNamesMax = 5;

// "3 files (12.0 KiB: a, b)"
std::string describe_contents(json::Node contents) {
  const int64_t files = contents["files"].integer();
  std::string text = join({contents["isComplete"].boolean() ? "" : "at least ",
                           std::to_string(files), files == 1 ? " file (" : " files (",
                           node::human_size(static_cast<uint64_t>(contents["bytes"].integer()))});
  size_t shown = 0;
  for (const json::Node name : contents["names"]) {
    text += join({shown == 0 ? ": " : ", ", shown == kShownNamesMax ? "..." : name.string()});
    if (shown++ == kShownNamesMax) break;
  }
  return printable(text) + ")";
}

}  // namespace

Result<> Replacement::prepare(std::string_view node) {
  TRY(choose_node(node));
  leaves_copy_ =
      claim_.node() && claim_.node_name() != node_ &&
      claim_.volume()["metadata"]["annotations"][api::kDirectoryCreated].string() != "false";
  if (leaves_copy_ && !config_.force)
    return refused(
        {"the claim has data on node ", claim_.node_name(), "; use --force to replace them"});
  return describe_present_data();
}

// A replicated claim is imported on whichever of its nodes may write.
Result<> Replacement::choose_node(std::string_view node) {
  if (!node.empty()) claim_.prefer_node(node);
  if (!claim_.is_replicated()) {
    node_ = node.empty() ? claim_.node_name() : node;
    if (node_.empty()) return refused({"the claim has no node yet; name one with --to"});
    TRY(claim_.check_target(node_, config_.force));
    if (!claim_.volume()) TRY(claim_.bind_on(node_));
    if (!claim_.is_replicated()) return {};
  }
  TRY(prepare_replicas_for_import(api_, claim_, config_));
  TRY(claim_.check_readable());
  node_ = claim_.node_name();
  return claim_.check_target(node_, config_.force);
}

Result<> Replacement::describe_present_data() {
  if (!claim_.node() || (claim_.node_name() != node_ && !leaves_copy_)) return {};
  const std::string holder(claim_.node_name());
  const bool is_asked = is_node_ready(claim_.node());
  const bool is_known =
      is_asked &&
      api_.get(volume_route(holder, object_name(claim_.volume()), "contents"), contents_);
  if (is_known && contents_.root["names"].size() == 0) return {};
  const std::string what =
      join({is_known ? describe_contents(contents_.root) : "all files", " of claim ", claim_.name(),
            claim_.is_replicated() ? "" : " on node " + holder});
  if (!config_.force && is_known)
    return refused({"the claim has data; use --force to replace ", what});
  if (!config_.force) return {};  // The node refuses if the claim has data.
  const bool is_old_release = is_asked && !is_known && api_.session().status() == 404;
  print_error(join({"This replaces ", what,
                    is_old_release && !leaves_copy_
                        ? ". The release of that node does not keep them.\n"
                        : ". They are kept for a day, unless the disk needs the space.\n"}));
  return {};
}

api::VolumeTransfer Replacement::wanted_transfer() const {
  return {.kind = config_.force ? api::TransferKind::kReplace : api::TransferKind::kImport,
          .to = node_,
          .ignores_budgets = config_.disable_eviction};
}

bool Replacement::lacks_entry(std::string_view name) const {
  if (leaves_copy_ || !contents_.root["hasAllNames"].boolean()) return false;
  for (const json::Node each : contents_.root["names"]) {
    if (each.string() == name) return false;
  }
  return true;
}

void Replacement::print_way_back() const {
  if (leaves_copy_)
    print_error(join({"Node ", claim_.node_name(),
                      " keeps the old copy. If it is dead, delete its Node, or a StatefulSet "
                      "waits for its Pod there.\n"}));
  if (contents_.root["names"].size() > 0)
    print_error(join({"To bring the replaced files back, run `coracle volume recover ",
                      claim_.name(), " -n ", claim_.ns(), " --force`.\n"}));
}

}  // namespace coracle::cli
