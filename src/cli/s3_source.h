// SPDX-License-Identifier: GPL-2.0-or-later
// Backups in S3 as the input of a command. A URL names one backup, or a folder whose newest is
// wanted. Notes about that choice go to standard error. Reads block, and need no running loop.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "config/config.h"
#include "node/image/source.h"
#include "port/linux/machine.h"

namespace coracle::cli {

struct S3Source {
  std::unique_ptr<node::ByteSource> bytes;  // decrypted; it must not outlive the machine
  uint64_t size = 0;
  std::string url;
  bool is_state = false;  // otherwise a claim's archive
};

bool is_s3_url(std::string_view text);

// In a folder it looks for the cluster state.
Result<S3Source> open_any_backup(port_linux::Machine& machine,
                                 const Config& config,
                                 std::string_view url);
Result<S3Source> open_state_backup(port_linux::Machine& machine,
                                   const Config& config,
                                   std::string_view url);
// A tar archive. A full URL may be that of another claim.
Result<S3Source> open_claim_backup(port_linux::Machine& machine,
                                   const Config& config,
                                   std::string_view url,
                                   std::string_view ns,
                                   std::string_view claim);

}  // namespace coracle::cli
