// SPDX-License-Identifier: GPL-2.0-or-later
// Who a container runs as: the pod's securityContext over the image's USER, names looked up in the
// image's /etc/passwd and /etc/group without mounting it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/layer_stack.h"
#include "base/result.h"
#include "image/api/image.h"
#include "json/tree.h"
#include "port/disk.h"

namespace coracle::node {

struct ProcessUser {
  uint32_t uid = 0;
  uint32_t gid = 0;
  std::vector<uint32_t> groups;  // sorted, without gid
  std::string home = "/";
};

struct AccountFiles {
  std::string passwd;
  std::string group;
};

AccountFiles read_accounts(const LayerStack& image);

// The error is the message of CreateContainerConfigError.
Result<ProcessUser> process_user(json::Node pod,
                                 json::Node container,
                                 const Image& image,
                                 const AccountFiles& accounts);

std::optional<uint32_t> fs_group(json::Node pod);

std::string user_status(const ProcessUser& user);  // a LinuxContainerUser as JSON

}  // namespace coracle::node
