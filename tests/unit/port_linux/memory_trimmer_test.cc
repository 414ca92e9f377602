// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/memory_trimmer.h"

#include <algorithm>
#include <cstring>
#include <ctime>
#include <memory>
#include <vector>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "port/linux/os_error.h"
#include "port/linux/service/process_memory.h"
#include "tests/unit/port_linux/linux_port.h"

namespace coracle::port_linux {
namespace {

// An emulator's addresses are not the kernel's, and sanitizers have their own allocator.
#if defined(__x86_64__) && defined(__GLIBC__) && !defined(__SANITIZE_ADDRESS__)

constexpr size_t kPageBytes = 4096;

bool is_mapped(const volatile void* address) {
  const Fd pagemap(::open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC));
  uint64_t entry = 0;
  const auto offset = static_cast<off_t>(reinterpret_cast<uintptr_t>(address) / kPageBytes * 8);
  EXPECT_EQ(::pread(pagemap.get(), &entry, sizeof entry, offset), 8);
  return entry >> 63 != 0;
}

constexpr size_t kBlockBytes = 32 * 1024;
using Blocks = std::vector<std::unique_ptr<char[]>>;

// Allocates all blocks and frees every other one. Returns an address inside each freed block.
std::vector<const char*> fragment_heap(Blocks& blocks) {
  for (auto& block : blocks) {
    block.reset(new char[kBlockBytes]);
    std::memset(block.get(), 'x', kBlockBytes);
  }
  std::ranges::sort(blocks);
  std::vector<const char*> freed;
  freed.reserve(blocks.size());
  for (size_t i = 0; i < blocks.size(); i += 2) {
    freed.push_back(blocks[i].get() + kBlockBytes / 2);
    blocks[i].reset();
  }
  return freed;
}

TEST(MemoryTrimmer, ReturnsFreePagesBetweenLiveBlocks) {
  LinuxPort port;
  Blocks blocks(128);
  const std::vector<const char*> freed = fragment_heap(blocks);
  ASSERT_GT(std::ranges::count_if(freed, is_mapped), 48);
  port.machine.trim_memory_when_quiet();
  struct Check final : port::Alarm {  // seldom, or the process would be busy
    explicit Check(Machine& own) : machine(own) {}
    void on_alarm(port::Timer&) override { machine.stop(); }
    Machine& machine;
  } check(port.machine);
  const auto timer = port.clock().timer(check);
  for (int i = 0; i < 300 && std::ranges::count_if(freed, is_mapped) >= 16; ++i) {
    timer->arm(port.clock().now() + milliseconds(200));
    port.machine.run();
  }
  EXPECT_LT(std::ranges::count_if(freed, is_mapped), 16);
  EXPECT_EQ(blocks.back()[kBlockBytes / 2], 'x');
}

TEST(MemoryTrimmer, ReturnsManyFreePagesWhileBusy) {
  LinuxPort port;
  Blocks blocks(1024);
  const std::vector<const char*> freed = fragment_heap(blocks);
  ASSERT_GT(std::ranges::count_if(freed, is_mapped), 384);
  port.machine.trim_memory_when_quiet();
  struct Work final : port::Alarm {
    explicit Work(Machine& own) : machine(own) {}
    void on_alarm(port::Timer&) override {
      for (const clock_t end = ::clock() + CLOCKS_PER_SEC / 10; ::clock() < end;) {
      }
      machine.stop();
    }
    Machine& machine;
  } work(port.machine);
  const auto timer = port.clock().timer(work);
  for (int i = 0; i < 50 && std::ranges::count_if(freed, is_mapped) >= 128; ++i) {
    timer->arm(port.clock().now() + milliseconds(5));
    port.machine.run();
  }
  EXPECT_LT(std::ranges::count_if(freed, is_mapped), 128);
}

TEST(ProcessMemory, CountsLiveBlocksButNotFreePages) {
  trim_heap();
  const uint64_t before = anonymous_bytes();
  Blocks blocks(1024);  // 32 MiB, of which half stays
  fragment_heap(blocks);
  ASSERT_GT(anonymous_bytes(), before + (24 << 20));
  EXPECT_TRUE(fits_in_memory(before + (24 << 20)));
  EXPECT_FALSE(fits_in_memory(before + (8 << 20)));
}

#endif

}  // namespace
}  // namespace coracle::port_linux
