// SPDX-License-Identifier: GPL-2.0-or-later
// The content of an entry is exactly what its extents announce, and these lie inside the file.
#include "archive/tar.h"

#include "archive/decompress.h"
#include "tests/fuzz/tar_input.h"
#include "tests/unit/archive/string_source.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  coracle::node::StringSource source(with_tar_checksums(bytes, size));
  coracle::node::DecompressedSource plain(source);
  coracle::node::TarReader tar(plain);
  coracle::node::TarEntry entry;
  for (auto more = tar.next(entry); more && *more; more = tar.next(entry)) {
    uint64_t announced = 0;
    for (const coracle::node::TarExtent& extent : entry.extents) {
      ASSERT(extent.offset + extent.size <= entry.size);
      announced += extent.size;
    }
    if (announced > (1 << 20)) break;
    char buffer[4096];
    auto got = tar.read(buffer, sizeof buffer);
    for (; got && *got > 0; got = tar.read(buffer, sizeof buffer))
      announced -= *got;
    if (!got) break;
    ASSERT(announced == 0);
  }
  return 0;
}
