// SPDX-License-Identifier: GPL-2.0-or-later
// Where the node keeps the files of Pods. A job takes a copy, since it may outlive the agent.
#pragma once

#include <string>

#include "port/disk.h"

namespace coracle::node {

struct NodeFiles {
  port::Disk& disk;
  std::string data_directory;
  std::string run_directory;
  std::string log_link_directory;  // empty: no links
  bool has_cri = false;

  std::string pod_directory(const std::string& uid) const {
    return data_directory + "/pods/" + uid;
  }
  std::string pod_run_directory(const std::string& uid) const {
    return run_directory + "/pods/" + uid;
  }
};

}  // namespace coracle::node
