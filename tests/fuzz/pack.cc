// SPDX-License-Identifier: GPL-2.0-or-later
// Texts from disk and from members: whatever the bytes, unpack() gives a text or kCorrupt; and what
// pack() made, it gives back.
#include "store/disk/pack.h"

#include <cstdint>

#include "base/assert.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  std::string damaged = "\x02" + text;
  if (const auto outcome = coracle::store::unpack(damaged); !outcome)
    ASSERT(outcome.error().code == coracle::Code::kCorrupt);
  if (coracle::store::is_packed(text)) return 0;
  std::string packed = coracle::store::pack(text);
  if (packed.empty()) return 0;
  ASSERT(packed.size() < text.size());
  ASSERT(coracle::store::unpack(packed));
  ASSERT(packed == text);
  return 0;
}
