// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/scratch_table.h"

#include <cstring>

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr size_t kScratchKeyBytes = sizeof(ScratchKey);
constexpr size_t kScratchSlotBytesMax = 64;
constexpr uint64_t kScratchSlotsMin = 256;
constexpr uint64_t kSlotsPerProbe = 8;  // One read usually ends the search.

bool is_free_slot(const char* slot) {
  return get_u64(slot) == 0 && get_u32(slot + 8) == 0;
}

}  // namespace

ScratchSlots::ScratchSlots(ScratchSpace space, size_t memory_bytes_max, size_t value_bytes)
    : space_(std::move(space)),
      memory_bytes_max_(memory_bytes_max),
      slot_bytes_(kScratchKeyBytes + value_bytes),
      file_(space_, memory_bytes_max) {
  ASSERT(slot_bytes_ <= kScratchSlotBytesMax);
}

// Keys keep their order in a larger table, so enlarge() writes it almost sequentially.
Result<ScratchSlots::Slot> ScratchSlots::probe(const ScratchFile& file,
                                               const char* key,
                                               char* value) const {
  const uint64_t capacity = file.size() / slot_bytes_;
  char slots[kSlotsPerProbe * kScratchSlotBytesMax];
  for (uint64_t index = get_u32(key) * capacity >> 32;;) {
    const auto count = static_cast<size_t>(std::min(kSlotsPerProbe, capacity - index));
    TRY(file.read_at(index * slot_bytes_, slots, count * slot_bytes_));
    for (const char* slot = slots; slot < slots + count * slot_bytes_;
         slot += slot_bytes_, ++index) {
      if (is_free_slot(slot)) return Slot{index * slot_bytes_, false};
      if (std::memcmp(slot, key, kScratchKeyBytes) != 0) continue;
      if (value != nullptr)
        std::memcpy(value, slot + kScratchKeyBytes, slot_bytes_ - kScratchKeyBytes);
      return Slot{index * slot_bytes_, true};
    }
    index %= capacity;
  }
}

Result<bool> ScratchSlots::find(const ScratchKey& key, char* value) const {
  if (size_ == 0) return false;
  return TRY(probe(file_, key.data(), value)).is_used;
}

Result<> ScratchSlots::put(const ScratchKey& key, const char* value) {
  if (is_free_slot(key.data())) return fail(Code::kCorrupt, "a digest consists of zeros");
  if (size_ * 4 >= file_.size() / slot_bytes_ * 3) TRY(enlarge());
  const Slot slot = TRY(probe(file_, key.data(), nullptr));
  char bytes[kScratchSlotBytesMax];
  std::memcpy(bytes, key.data(), kScratchKeyBytes);
  std::memcpy(bytes + kScratchKeyBytes, value, slot_bytes_ - kScratchKeyBytes);
  TRY(file_.write_at(slot.offset, {bytes, slot_bytes_}));
  if (!slot.is_used) ++size_;
  return {};
}

Result<> ScratchSlots::enlarge() {
  ScratchFile larger(space_, memory_bytes_max_);
  TRY(larger.grow(std::max(2 * file_.size(), kScratchSlotsMin * slot_bytes_)));
  char bytes[kScratchSlotBytesMax];
  for (ScratchReader old(file_); !old.at_end();) {
    TRY(read_all(old, bytes, slot_bytes_));
    if (is_free_slot(bytes)) continue;
    TRY(larger.write_at(TRY(probe(larger, bytes, nullptr)).offset, {bytes, slot_bytes_}));
  }
  file_ = std::move(larger);
  return {};
}

}  // namespace coracle::node
