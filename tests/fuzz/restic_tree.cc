// SPDX-License-Identifier: GPL-2.0-or-later
// No tree that a node sends, or that a repository holds, names a file outside its directory.
#include "backup/repository/tree.h"
#include "port/sim/world.h"
#include "tests/unit/archive/string_source.h"

namespace coracle::backup {
namespace {

void run(std::string text) {
  port_sim::World world(1);
  node::StringSource source(std::move(text));
  TreeReader reader(source, {world.machine().disk(), "/"});
  TreeNode entry;
  for (Result<bool> more = reader.next(entry); more && *more; more = reader.next(entry)) {
    ASSERT(entry.name != ".." && entry.name.find('/') == std::string::npos);
    ASSERT(entry.data_bytes() <= entry.size);
  }
}

}  // namespace
}  // namespace coracle::backup

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  coracle::backup::run({reinterpret_cast<const char*>(bytes), size});
  return 0;
}
