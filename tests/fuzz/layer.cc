// SPDX-License-Identifier: GPL-2.0-or-later
// Unpacking changes nothing outside the layer's directory, not even in the lower layer.
#include "archive/layer.h"

#include "port/sim/world.h"
#include "tests/fuzz/tar_input.h"
#include "tests/unit/archive/string_source.h"
#include "tests/unit/archive/tar_writer.h"

namespace coracle::node {
namespace {

std::string describe(port::Tree& tree, const std::string& path) {
  const port::FileStat stat = *tree.stat(path);
  std::string text = join({path, " ", std::to_string(stat.mode), " ", std::to_string(stat.uid), " ",
                           std::to_string(stat.size), "\n"});
  if (stat.type != port::FileType::kDirectory) return text;
  const std::vector<std::string> names = tree.list(path).value();
  for (const std::string& name : names) {
    if (path != "." || name != "upper") text += describe(tree, join({path, "/", name}));
  }
  return text;
}

bool unpack(port::Disk& disk,
            std::string tar,
            const std::string& into,
            const std::vector<std::string>& lower) {
  StringSource source(std::move(tar));
  SpaceGuard space(disk, "/", {});
  return unpack_layer(source, {**disk.tree(into), *LayerStack::open(disk, lower), space, 1 << 20})
      .has_value();
}

void run(const std::string& tar) {
  port_sim::World world(1);
  world.machine().disk().faults().capacity = 8 << 20;
  port::Disk& disk = world.machine().disk();
  for (const char* directory : {"/lower", "/upper", "/etc"})
    ASSERT(disk.make_directories(directory));
  ASSERT(unpack(disk,
                tar_entry("d/", "", '5') + tar_entry("d/f", "text") +
                    tar_entry("in", "", '2', "d") + tar_entry("up", "", '2', "..") +
                    tar_entry("abs", "", '2', "/etc"),
                "/lower", {}));
  const std::string before = describe(**disk.tree("/"), ".");
  unpack(disk, tar, "/upper", {"/lower"});
  ASSERT(describe(**disk.tree("/"), ".") == before);
  const LayerStack merged = LayerStack::open(disk, {"/lower", "/upper"}).value();
  merged.read_file("in/f", 4096);
}

}  // namespace
}  // namespace coracle::node

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  coracle::node::run(with_tar_checksums(bytes, size));
  return 0;
}
