// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/startup/former_server.h"

#include "base/log.h"
#include "cluster/network_files.h"
#include "cluster/recovery/member_file.h"

namespace coracle::cluster {

Result<> set_server_state_aside(port::Disk& disk, const std::string& data_dir) {
  std::string directory = data_dir + "/former-server";
  for (size_t number = 2; disk.stat(directory); ++number)
    directory = data_dir + "/former-server." + std::to_string(number);
  TRY(disk.make_directories(directory, 0700));
  // The store is last, so that the device counts as a server until all else has moved.
  for (const char* name : {"/admin.kubeconfig", "/pki", kMemberFile, kNetworksCopyFile,
                           kFoundedFile, kJoinedFile, "/store"}) {
    if (disk.stat(data_dir + name)) TRY(disk.rename(data_dir + name, directory + name));
  }
  LOG(kWarn,
      "cluster: the former store and CA keys of this device were moved; unless they are of the "
      "cluster that it has joined, they stay until you delete them",
      kv("path", directory));
  TRY(disk.sync_directory(directory));
  return disk.sync_directory(data_dir);
}

}  // namespace coracle::cluster
