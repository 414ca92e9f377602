// SPDX-License-Identifier: GPL-2.0-or-later
// A node's images on a simulated machine, without an agent.
#pragma once

#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "archive/layer_stack.h"
#include "image/node/node_images.h"
#include "port/sim/world.h"
#include "tests/unit/image/awaited_task.h"
#include "tests/unit/image/fake_registry.h"

namespace coracle::node {

class StoreFixture : public ::testing::Test, ImageHost {
 protected:
  void SetUp() override {
    ASSERT_TRUE(disk_.replace_file("/registries.yaml", kMirrorEverything, 0600));
    restart();
  }
  void restart() {
    images_.reset();
    ImageHost& host = *this;
    images_ = std::make_unique<NodeImages>(
        ImagePorts{machine_.clock(), disk_, machine_.random(), machine_.queues()}, options_, host);
    ASSERT_TRUE(images_->open());
    images_->start_importing();
    world_.run_for(seconds(1));
  }
  void power_cycle() {
    machine_.disk().power_off();
    images_.reset();
    machine_.disk().faults().power_off_at = 0;
    machine_.disk().power_on();
    restart();
  }

  std::string await(AwaitedTask& awaited) {
    world_.run_until([&] { return awaited.task.result().has_value(); }, seconds(60));
    world_.run_for(seconds(1));
    warnings_.clear();
    if (awaited.task.result() && *awaited.task.result())
      warnings_ = (*awaited.task.result())->warnings;
    return said_ = awaited.text();
  }
  std::string load_path(LoadRequest request) {
    AwaitedTask awaited;
    images_->load(std::move(request), awaited.task);
    return await(awaited);
  }
  std::string load(const std::string& archive, const std::string& name = {}) {
    EXPECT_TRUE(disk_.write_file("/in.tar", archive, 0600));
    return load_path({"/in.tar", name});
  }
  std::string pull(const std::string& name) {
    AwaitedTask awaited;
    images_->pull({*api::parse_image_reference(name)}, awaited.task);
    return await(awaited);
  }
  std::string remove(const std::string& name) {
    AwaitedTask awaited;
    images_->remove(name, awaited.task);
    return await(awaited);
  }
  void tick() {
    images_->tick();
    world_.run_for(seconds(10));
  }

  const Images& store() const { return images_->store(); }
  const Image* find(std::string_view name) const { return store().find(name); }
  LayerStack root_of(std::string_view name) {
    const Image* image = find(name);
    EXPECT_NE(image, nullptr) << name << ": " << said_;
    return image == nullptr ? LayerStack()
                            : LayerStack::open(disk_, store().layer_paths(*image)).value();
  }
  std::string file_in(std::string_view name, std::string_view path) {
    return root_of(name).read_file(path, SIZE_MAX).value_or("(absent)");
  }
  size_t files_in(const std::string& directory) {
    const Result<std::vector<std::string>> names = disk_.list("/data/images/" + directory);
    return names ? names->size() : 0;
  }

  port_sim::World world_{7};
  port_sim::Machine& machine_ = world_.machine();
  port::Disk& disk_ = machine_.disk();
  FakeRegistry registry_{machine_.queues()};
  ImageOptions options_{.directory = "/data/images",
                        .firmware_directory = "/firmware",
                        .import_directory = "/data/import",
                        .platform = {"linux", "amd64", ""},
                        .registries = {"/registries.yaml"}};
  std::unique_ptr<NodeImages> images_;
  std::set<std::string> in_use_;
  std::string said_;
  std::vector<std::string> warnings_;
  std::vector<std::string> events_;

 private:
  std::set<std::string> images_in_use() const override { return in_use_; }
  void on_images_changed() override {}
  void on_image_warning(std::string_view, const std::string& message) override {
    events_.push_back(message);
  }
};

#define EXPECT_CONTAINS(text, part)                            \
  do {                                                         \
    const std::string actual(text);                            \
    EXPECT_NE(actual.find(part), std::string::npos) << actual; \
  } while (false)

}  // namespace coracle::node
