// SPDX-License-Identifier: GPL-2.0-or-later
// A claim at /claim on a simulated disk, with what a Capture needs.
#pragma once

#include <functional>

#include <gtest/gtest.h>

#include "archive/layer.h"
#include "backup/node/capture.h"
#include "port/sim/world.h"
#include "tests/unit/archive/string_source.h"
#include "tests/unit/storage/describe_tree.h"

namespace coracle::backup {

// The writers of a test run between any two steps of a pass, unless they are frozen.
class FakeWriters final : public PassClock, public port::Freezer {
 public:
  Result<> check() override {
    if (of_pod) of_pod();
    if (of_host) of_host();
    return {};
  }
  Wall wall() const override { return unix_time(4'000'000'000); }
  Result<std::unique_ptr<port::Freeze>> freeze(const std::vector<std::string>&, Duration) override {
    ++freezes;
    return std::unique_ptr<port::Freeze>(std::make_unique<Frozen>(*this));
  }
  void thaw(const std::string&) override {}

  std::function<void()> of_pod;
  std::function<void()> of_host;  // It is never frozen.
  int steps_in_time = INT32_MAX;  // of a frozen pass
  bool is_thawed_early = false;
  int freezes = 0;

 private:
  struct Frozen final : port::Freeze {
    explicit Frozen(FakeWriters& writers) : owner(writers) {}
    bool is_in_time() const override {
      if (owner.of_host) owner.of_host();
      return --owner.steps_in_time >= 0;
    }
    bool holds() const override { return !owner.is_thawed_early; }
    FakeWriters& owner;
  };
};

inline Result<std::string> read_archive(Capture& capture) {
  std::string archive;
  char buffer[4096];
  while (const size_t got = TRY(capture.read_export(buffer, sizeof buffer)))
    archive.append(buffer, got);
  return archive;
}

class ClaimFixture : public ::testing::Test {
 protected:
  ClaimFixture() { EXPECT_TRUE(disk.make_directories("/data") && disk.make_directories("/claim")); }
  void put(const std::string& name, const std::string& content) {
    const std::string path = "/claim/" + name;
    ASSERT_TRUE(disk.make_directories(path.substr(0, path.rfind('/'))));
    ASSERT_TRUE(disk.write_file(path, content, 0640));
  }
  std::string noise(size_t bytes) {
    std::string text(bytes, '\0');
    world.machine().random().fill(text.data(), bytes);
    return text;
  }
  Result<> open_capture(std::string manifest_directory) {
    capture.emplace(CaptureOptions{{disk, "/data"}, {}, std::move(manifest_directory), "boot"});
    return capture->open({"pv", {"/claim", "data", sharing, true}}, world.machine().random());
  }
  Result<> fix_instant() {
    if (TRY(capture->approach(bool{writers.of_pod}, writers))) return {};
    return capture->capture_frozen(writers, {{"pod"}, seconds(10)}, writers.wall());
  }
  Result<> unpack(node::ByteSource& archive) {
    TRY(disk.remove_tree("/copy"));
    TRY(disk.make_directories("/copy"));
    node::SpaceGuard space(disk, "/", {});
    return node::unpack_volume(archive, **disk.tree("/copy"), space);
  }
  std::string tree_at(const std::string& root) { return nodeapi::describe_tree(disk, root); }

  port_sim::World world{1};
  port::Disk& disk = world.machine().disk();
  FakeWriters writers;
  Sharing sharing = Sharing::kNobody;
  std::optional<Capture> capture;
};

}  // namespace coracle::backup
