// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/cri/runtime_choice.h"

#include "base/bytes.h"

namespace coracle::node {

namespace {

constexpr const char* kChoiceFile = "/cri-socket";

std::vector<std::string> pod_uids(port::Disk& disk, const std::string& data_directory) {
  Result<std::vector<std::string>> uids = disk.list(data_directory + "/pods");
  return uids ? std::move(*uids) : std::vector<std::string>();
}

bool has_running_shim(port::Disk& disk, const std::string& data_directory) {
  for (const std::string& uid : pod_uids(disk, data_directory)) {
    const auto shim = disk.read_file(join({data_directory, "/pods/", uid, "/sandbox/shim"}), 64);
    if (!shim) continue;
    const auto words = disk.read_file(join({"/proc/", split(*shim, ' ').front(), "/cmdline"}));
    if (words && words->find(uid) != std::string::npos) return true;
  }
  return false;
}

}  // namespace

Result<std::string> parse_runtime_endpoint(std::string_view endpoint) {
  constexpr std::string_view kScheme = "unix://";
  const std::string_view path = endpoint.substr(endpoint.starts_with(kScheme) ? kScheme.size() : 0);
  if (endpoint.empty() || (path.starts_with('/') && !path.ends_with('/'))) return std::string(path);
  return fail(Code::kBadRequest,
              join({"container-runtime-endpoint: \"", endpoint,
                    "\" is not a Unix socket such as unix:///run/containerd/containerd.sock"}));
}

std::string recorded_runtime_socket(port::Disk& disk, const std::string& run_directory) {
  Result<std::string> socket = disk.read_file(run_directory + kChoiceFile);
  return socket ? std::move(*socket) : std::string();
}

Result<> record_runtime_choice(port::Disk& disk,
                               const std::string& data_directory,
                               const std::string& run_directory,
                               const std::string& socket) {
  const std::string before = recorded_runtime_socket(disk, run_directory);
  if (before == socket) return {};
  if (before.empty() ? has_running_shim(disk, data_directory)
                     : !pod_uids(disk, data_directory).empty())
    return fail(Code::kConflict,
                join({"cannot change container-runtime-endpoint: Pods run in ",
                      before.empty() ? "crun" : before, "; run `coracle stop` first"}));
  if (socket.empty()) return disk.remove(run_directory + kChoiceFile);
  TRY(disk.make_directories(run_directory, 0700));
  return disk.write_file(run_directory + kChoiceFile, socket, 0600);
}

void forget_runtime_choice(port::Disk& disk, const std::string& run_directory) {
  static_cast<void>(disk.remove(run_directory + kChoiceFile));
}

}  // namespace coracle::node
