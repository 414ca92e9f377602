// SPDX-License-Identifier: GPL-2.0-or-later
// Carries out a replica's steps with drbdsetup and drbdmeta. Everything here blocks. Each step can
// be repeated after a failure, or after the death of the daemon in its middle.
#pragma once

#include <string>
#include <vector>

#include "port/block_devices.h"
#include "storage/node/replication/replica_files.h"

namespace coracle::node {

// Why this machine cannot have replicas; empty: it can. It loads no module.
std::string drbd_obstacle(port::Disk& disk, port::BlockDevices& devices);

// For `coracle stop`, when the daemon has ended: removes all devices, so that the data disk can be
// unmounted. If writes are suspended, it first kills the processes of `cgroup`.
Result<> detach_all_replicas(port::Disk& disk,
                             port::BlockDevices& devices,
                             const std::string& run_directory,
                             const std::string& cgroup);

// A job owns it.
struct DrbdTask {
  ReplicaPaths paths;
  ReplicaAttachment attachment;  // For kCreate and kAttach: the one to make.
  api::ReplicationRecord record = {};
  std::string node = {};
  int64_t capacity_bytes = 0;
  std::string secret = {};                // for kConnect
  std::vector<std::string> cgroups = {};  // of the users, for kAbort
};

class DrbdDevice {
 public:
  DrbdDevice(port::Disk& disk, port::BlockDevices& devices, const DrbdTask& task)
      : disk_(disk),
        devices_(devices),
        task_(task) {}

  Result<> perform(ReplicaStep step);
  DrbdStatus status() const;

 private:
  Result<> run(std::initializer_list<std::string_view> words);
  Result<> setup(std::string_view command, std::string_view option = {});
  Result<> load_module();
  Result<> allocate(const std::string& file);
  Result<> sync_image();
  Result<> create();
  Result<> attach();
  Result<> initialize();
  Result<> connect();
  Result<> disconnect();
  Result<> abort_writes();
  Result<> detach();
  Result<> grow();
  Result<> format();
  Result<> mount();
  Result<> unmount();

  port::Disk& disk_;
  port::BlockDevices& devices_;
  const DrbdTask& task_;
  const ReplicaPaths& paths_ = task_.paths;
  const std::string image_ = paths_.image(task_.attachment.id);
  const std::string minor_ = std::to_string(task_.attachment.minor);
  const std::string resource_ = "coracle-" + paths_.run.substr(paths_.run.rfind('/') + 1);
};

}  // namespace coracle::node
