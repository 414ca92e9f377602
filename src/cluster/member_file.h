// SPDX-License-Identifier: GPL-2.0-or-later
// <data-dir>/member.json: what a server needs to ask the others for help when its store cannot be
// read. It is derived from the running store and not synced; every start writes it again if needed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "port/disk.h"
#include "port/net.h"
#include "store/store.h"

namespace coracle::cluster {

inline constexpr const char* kMemberFile = "/member.json";

struct MemberFile {
  uint64_t cluster = 0;
  uint64_t member = 0;
  std::vector<port::Endpoint> others;  // API addresses of the other members
  std::string secrets_key_digest;      // of the newest key at the last start; empty: there was none
  std::string build = {};              // that has run last; empty: 0.2.0 or earlier

  std::string text() const;
};

MemberFile member_file_of(const store::Joining& membership);
// Nothing if the file is missing or damaged.
std::optional<MemberFile> read_member_file(port::Disk& disk, const std::string& data_dir);

// pki/secrets.key has no checksum, and only stored Secrets show that it is the right file.
std::string newest_secrets_key_digest(port::Disk& disk, const std::string& data_dir);
bool has_secrets_key(port::Disk& disk, const std::string& data_dir, const std::string& digest);

// For a store that is not open. Its database lacks the members whose entries are only in the log,
// so this adds those of member.json. The error is that of the database, if neither can be read.
Result<MemberFile> read_known_members(port::Disk& disk, const std::string& data_dir);

}  // namespace coracle::cluster
