// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/reset/device_reset.h"

#include <algorithm>
#include <set>

#include "base/bytes.h"
#include "cli/io/command_io.h"
#include "cluster/startup/admin_kubeconfig.h"
#include "cluster/startup/data_files.h"
#include "cluster/startup/node_name.h"
#include "config/option_values.h"
#include "json/tree.h"
#include "node/disk/eraser.h"
#include "node/disk/mount_table.h"
#include "port/erase.h"
#include "port/linux/free_space.h"

namespace coracle::cli {
namespace {

constexpr std::string_view kMarkerPrefix = "reset-";
constexpr std::string_view kRunFiles =
    "pods logs paused quarantine memory-kills devices.json daemon-status daemon.log coracle.log";

std::vector<std::string> entries(port::Disk& disk, const std::string& directory) {
  Result<std::vector<std::string>> names = disk.list(directory);
  return names ? std::move(*names) : std::vector<std::string>();
}

bool is_claim_directory(std::string_view name) {
  return name != ".coracle" && name != "lost+found";
}

bool is_ours(std::string_view entry) {
  return entry.starts_with(kMarkerPrefix) ||
         std::ranges::any_of(
             std::initializer_list<std::string_view>{
                 cluster::kServerFiles, cluster::kFormerServerFiles, cluster::kNodeSecretFiles,
                 cluster::kNodeFiles, cluster::kClaimFiles, "lost+found"},
             [&](std::string_view names) { return node::is_named_entry(names, entry); });
}

}  // namespace

std::string DeviceReset::marker(ResetScope scope) const {
  return join({config_.data_dir, "/", kMarkerPrefix,
               scope == ResetScope::kEverything ? "everything" : "all-but-claims"});
}

std::optional<ResetScope> DeviceReset::begun() const {
  for (const ResetScope scope : {ResetScope::kAllButClaims, ResetScope::kEverything}) {
    if (disk_.stat(marker(scope))) return scope;
  }
  return std::nullopt;
}

bool DeviceReset::has_data() const {
  const std::string& directory = config_.data_dir;
  const Result<std::string> format = disk_.read_file(directory + "/format.json");
  json::Tree tree;
  const bool has_format =
      format && tree.parse(*format) && tree.root()["checksum"] && tree.root()["release"];
  return begun() || has_format || cluster::has_server_state(disk_, directory) ||
         cluster::has_agent_state(disk_, directory) ||
         std::ranges::any_of(
             std::initializer_list<const char*>{"/pki/secrets.key", "/former-server/store",
                                                "/images/images.json", "/joining.key"},
             [&](const char* name) { return disk_.stat(directory + name).has_value(); });
}

bool DeviceReset::has_claim_directories() const {
  return std::ranges::any_of(entries(disk_, config_.data_dir + "/storage"), is_claim_directory);
}

std::vector<std::string> DeviceReset::claim_names() const {
  std::set<std::string> names;
  for (const std::string& volume : entries(disk_, config_.data_dir + "/storage")) {
    if (!is_claim_directory(volume)) continue;
    const Result<std::string> text = disk_.read_file(join({config_.data_dir, "/claims/", volume}));
    json::Tree tree;
    const json::Node owner = text && tree.parse(*text) ? tree.root() : json::Node();
    names.insert(owner["claim"].string().empty() ? "the volume " + volume
                                                 : join({"the claim ", owner["namespace"].string(),
                                                         "/", owner["claim"].string()}));
  }
  for (const std::string& volume : entries(disk_, config_.data_dir + "/replicas")) {
    if (is_claim_directory(volume) &&
        !entries(disk_, join({config_.data_dir, "/replicas/", volume})).empty())
      names.insert("a replica of the volume " + volume);
  }
  if (!entries(disk_, config_.data_dir + "/kept").empty())
    names.insert("the kept data of deleted or replaced claims");
  return {names.begin(), names.end()};
}

// An empty file needs no block, and the reserve gives it an inode on a full disk.
Result<> DeviceReset::begin(ResetScope scope) {
  static_cast<void>(disk_.remove_tree(config_.data_dir + "/reserve"));
  TRY(disk_.write_file(marker(scope), "", 0600));
  return disk_.sync_directory(config_.data_dir);
}

Result<ResetOutcome> DeviceReset::finish() {
  const std::optional<ResetScope> scope = begun();
  ASSERT(scope.has_value());
  ResetOutcome outcome;
  node::Eraser eraser = TRY(node::Eraser::open(disk_, config_.data_dir));
  Result<> erased;
  const auto keep_first_error = [&](Result<> step) {
    if (erased) erased = std::move(step);
  };
  keep_first_error(cluster::remove_admin_kubeconfig(disk_, config_, config_.data_dir));
  for (const std::string& entry : entries(disk_, config_.data_dir)) {
    if (node::is_named_entry(cluster::kFormerServerFiles, entry))
      keep_first_error(
          cluster::remove_admin_kubeconfig(disk_, config_, join({config_.data_dir, "/", entry})));
  }
  for (const std::string_view names :
       {cluster::kNodeSecretFiles, cluster::kServerFiles, cluster::kFormerServerFiles})
    keep_first_error(eraser.shred(names));
  outcome.has_keys_left = !eraser.skipped().empty();
  keep_first_error(eraser.shred_backups());
  keep_first_error(eraser.remove(cluster::kNodeFiles));
  if (scope == ResetScope::kEverything) keep_first_error(eraser.remove(cluster::kClaimFiles));
  keep_first_error(erase_run_directory());
  TRY(std::move(erased).with("the reset is unfinished; run the command again"));
  outcome.remains = eraser.skipped();
  if (scope == ResetScope::kAllButClaims && !claim_names().empty())
    outcome.remains.push_back(join({"the claims in ", config_.data_dir, "/storage and replicas"}));
  note_users_files(outcome);
  TRY(disk_.sync_file_system(config_.data_dir));
  clear_free_space(outcome);
  TRY(disk_.remove(marker(ResetScope::kEverything)));
  TRY(disk_.remove(marker(ResetScope::kAllButClaims)));
  TRY(disk_.sync_directory(config_.data_dir));
  return outcome;
}

Result<> DeviceReset::erase_run_directory() {
  if (!disk_.stat(config_.run_dir)) return {};
  return TRY(node::Eraser::open(disk_, config_.run_dir)).remove(kRunFiles);
}

// Filling a file system that other programs use would make their writes fail.
void DeviceReset::clear_free_space(ResetOutcome& outcome) {
  Result<> cleared = port_linux::discard_free_space(config_.data_dir);
  if (cleared) return;
  const std::optional<node::NodeMount> mount = node::mount_of(disk_, config_.data_dir);
  const Result<bool> is_own_mount = node::is_mount_point(disk_, config_.data_dir);
  if (mount && mount->has_whole_disk && is_own_mount && *is_own_mount) {
    print_error("the disk cannot discard blocks, so its free space is being overwritten\n");
    cleared = port_linux::overwrite_free_space(config_.data_dir);
  }
  if (cleared) return;
  outcome.is_free_space_cleared = false;
  outcome.remains.push_back(
      join({"deleted files may be recovered from the free space of the disk of ", config_.data_dir,
            " (", cleared.error().message, ")"}));
}

void DeviceReset::note_users_files(ResetOutcome& outcome) {
  for (const std::string& entry : entries(disk_, config_.data_dir)) {
    const std::string path = join({config_.data_dir, "/", entry});
    const Result<std::vector<std::string>> inside = disk_.list(path);
    if (is_ours(entry) || (inside && inside->empty())) continue;
    outcome.remains.push_back(path + " is not Coracle's own");
    // Such as pki.old or store-saved, which a user has moved away.
    for (const std::string_view name : {"pki", "store", "former-server", "admin.kubeconfig"})
      outcome.has_keys_left = outcome.has_keys_left || entry.starts_with(name);
  }
  for (const std::string& place : {config_.backup_dir, config_.backup_repository}) {
    if (place.starts_with('/') && !entries(disk_, place).empty())
      outcome.remains.push_back("the backups in " + place);
  }
  for (const Option& option : options()) {
    const bool is_secret = option.name.ends_with("token") || option.name.ends_with("secret-key") ||
                           option.name == "token-file";
    if (is_secret && is_given(config_, option.name))
      outcome.remains.push_back(join({"the option ", option.name, ", wherever you have set it"}));
  }
}

}  // namespace coracle::cli
