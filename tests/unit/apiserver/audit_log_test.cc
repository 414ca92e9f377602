// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/audit_log.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"

namespace coracle::apiserver {
namespace {

class AuditLogTest : public testing::Test {
 protected:
  static constexpr size_t kBytes = 1024 * 1024;

  void flood(const budget::Owner& owner, size_t bytes) {
    for (size_t sent = 0; sent < bytes; sent += 1000) {
      log.on_audit(std::string(999, 'x') + "\n", owner);
      if (sent % 32'000 == 0) world.run_for(milliseconds(100));
    }
  }
  std::string stored() {
    log.flush();
    world.run_for(seconds(10));
    std::string all;
    for (const std::string name : {"", ".1", ".overflow", ".overflow.1"}) {
      if (const Result<std::string> text = machine.disk().read_file("/audit.log" + name, SIZE_MAX))
        all += *text;
    }
    return all;
  }

  port_sim::World world{1};
  port_sim::Machine& machine = world.machine();
  std::unique_ptr<port::JobQueue> queue = machine.create_queue();
  AuditLog log{machine.clock(), machine.disk(), *queue, "/audit.log", kBytes};
  const budget::Owner admin = budget::reserved_owner("admin");
};

TEST_F(AuditLogTest, FloodsDisplaceOnlyFloods) {
  log.on_audit("evidence\n", admin);
  for (int address = 0; address < 300; ++address)
    flood(budget::address_owner(std::to_string(address)), 10'000);
  flood(budget::user_owner("mallory"), 3 * kBytes);
  flood(budget::reserved_owner("system:node:lost"), 3 * kBytes);
  log.on_audit("the newest of a flood\n", budget::address_owner("last"));
  const std::string all = stored();
  EXPECT_NE(all.find("evidence"), std::string::npos);
  EXPECT_NE(all.find("the newest of a flood"), std::string::npos);
  EXPECT_LE(all.size(), kBytes);
}

TEST_F(AuditLogTest, ResumesAsSoonAsTheDiskDoes) {
  for (int n = 0; n < 1000; ++n)  // No job runs meanwhile.
    log.on_audit(std::string(1023, 'x') + "\n", admin);
  world.run_for(seconds(1));
  log.on_audit("after\n", admin);
  EXPECT_NE(stored().find("after"), std::string::npos);
}

}  // namespace
}  // namespace coracle::apiserver
