// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/startup/rehearsal.h"

#include "base/bytes.h"
#include "port/may_exist.h"

namespace coracle::cluster {

namespace {

constexpr const char* kRehearsalFile = "/rehearsal";

// The first start after a restore creates the log.
bool is_freshly_restored(port::Disk& disk, const std::string& directory) {
  return disk.stat(directory + "/state.db") && !port::may_exist(disk, directory + "/log");
}

}  // namespace

Result<> check_rehearsal_options(const Config& config) {
  if (config.rehearsal && config.force)
    return fail(Code::kBadRequest,
                "rehearsal: --force is for replacing a cluster; for that, move the store away and "
                "restore again without --rehearsal");
  if (config.rehearsal && !config.container_runtime_endpoint.empty())
    return fail(Code::kBadRequest,
                "rehearsal: an external container runtime cannot be cut off from the network; "
                "remove the option container-runtime-endpoint");
  return {};
}

Result<> mark_as_rehearsal(port::Disk& disk, const std::string& directory) {
  return disk.replace_file(directory + kRehearsalFile, {}, 0600);
}

Result<> resolve_rehearsal(Config& config, port::Disk& disk) {
  const std::string directory = config.data_dir + "/store";
  const bool is_marked = port::may_exist(disk, directory + kRehearsalFile);
  if (config.rehearsal && !is_marked && !is_freshly_restored(disk, directory))
    return fail(Code::kBadRequest,
                join({"rehearsal: ", directory,
                      " is not a store that was just restored; on a spare device, run `coracle "
                      "restore FILE --rehearsal`"}));
  config.rehearsal = config.rehearsal || (is_marked && config.role == "server");
  TRY(check_rehearsal_options(config));
  if (!config.rehearsal) {
    if (!disk.stat(config.run_dir + kRehearsalNamespaceFile)) return {};
    return fail(Code::kConflict, "the Pods of a rehearsal may still run: run `coracle stop` first");
  }
  if (!is_marked) TRY(mark_as_rehearsal(disk, directory));
  config.bind_address = "127.0.0.1";
  for (std::string* option : {&config.join, &config.server, &config.node_ip, &config.node_interface,
                              &config.advertise_address, &config.api_vip, &config.backup_dir})
    option->clear();
  config.node_external_ip.clear();
  config.advertise_port = 0;
  return {};
}

}  // namespace coracle::cluster
