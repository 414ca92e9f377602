// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/startup/former_server.h"

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/member_file.h"
#include "cluster/network_files.h"
#include "cluster/startup/admin_kubeconfig.h"
#include "cluster/startup/data_files.h"

namespace coracle::cluster {

Result<> set_server_state_aside(port::Disk& disk, const std::string& data_dir, bool is_obsolete) {
  const std::string base =
      join({data_dir, "/", is_obsolete ? kObsoleteServerFiles : kFormerServerFiles});
  std::string directory = base;
  for (size_t number = 2; disk.stat(directory); ++number)
    directory = join({base, ".", std::to_string(number)});
  TRY(disk.make_directories(directory, 0700));
  if (!is_obsolete) TRY(disk.write_file(directory + kOtherClusterMarker, "", 0600));
  // The store is last, so that the device counts as a server until all else has moved.
  for (const char* name : {"/admin.kubeconfig", kKubeconfigPathFile, "/pki", kMemberFile,
                           kNetworksCopyFile, kFoundedFile, kJoinedFile, "/store"}) {
    if (disk.stat(data_dir + name)) TRY(disk.rename(data_dir + name, directory + name));
  }
  if (!is_obsolete) {
    LOG(kWarn, "cluster: the former store of this device was moved; delete it if it is not needed",
        kv("path", directory));
  }
  TRY(disk.sync_directory(directory));
  return disk.sync_directory(data_dir);
}

}  // namespace coracle::cluster
