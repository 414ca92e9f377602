// SPDX-License-Identifier: GPL-2.0-or-later
// Neither side of a move crashes on what the other sends, and the target writes only to its copy.
// The input is the source's responses, each behind its length.
#include "port/sim/world.h"
#include "storage/handler/mirror.h"
#include "storage/handler/sync_source.h"

namespace coracle::nodeapi {
namespace {

class ScriptedSource final : public SyncPeer {
 public:
  explicit ScriptedSource(std::string_view input) : responses_(input) {}
  Result<std::string> ask(std::string_view, std::string_view) override {
    return std::string(responses_.text());
  }

 private:
  FieldReader responses_;
};

void run(std::string_view input) {
  port_sim::World world(1);
  world.machine().disk().faults().capacity = 2 << 20;
  port::Disk& disk = world.machine().disk();
  ASSERT(disk.make_directories("/copy/d") && disk.write_file("/key", "secret", 0600));
  ScriptedSource peer(input);
  node::SpaceGuard space(disk, "/", {});
  for (const MirrorPass pass : {MirrorPass::kLive, MirrorPass::kFinal}) {
    VerifiedFiles verified;
    ASSERT(verified.open(disk, "/verified", pass == MirrorPass::kFinal));
    static_cast<void>(mirror_claim(peer, {**disk.tree("/copy"), verified, space}, pass));
  }
  ASSERT(disk.list("/")->size() == 3 && *disk.read_file("/key") == "secret" &&
         disk.stat("/key")->mode == 0600);
  SyncSource source({disk, "/"}, "/copy");
  static_cast<void>(source.answer(kEntriesRequest, {}, {}));
  static_cast<void>(source.answer(kBlocksRequest, input, {}));
}

}  // namespace
}  // namespace coracle::nodeapi

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  coracle::nodeapi::run({reinterpret_cast<const char*>(bytes), size});
  return 0;
}
