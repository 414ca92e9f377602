// SPDX-License-Identifier: GPL-2.0-or-later
// Archives, passes of a move and the staging directory, on a simulated disk.
#include <gtest/gtest.h>

#include "archive/layer.h"
#include "archive/tar_header.h"
#include "port/sim/world.h"
#include "storage/handler/mirror.h"
#include "storage/handler/staging.h"
#include "storage/handler/sync_source.h"
#include "storage/node/local/kept_store.h"
#include "tests/unit/archive/string_source.h"
#include "tests/unit/archive/tar_writer.h"
#include "tests/unit/backup/claim_fixture.h"
#include "tests/unit/storage/describe_tree.h"

namespace coracle::nodeapi {
namespace {

class ClaimCopy : public ::testing::Test, public SyncPeer {
 protected:
  ClaimCopy() {
    put("a/b/file", "one");
    put("a.txt", std::string(9000, 'x'));
    put("z", "last");
    EXPECT_TRUE((*source.tree("/claim"))->make_symlink("/etc", "link"));
    EXPECT_TRUE((*source.tree("/claim"))->set_owner("a", 3'000'000, 5));
  }
  void put(const std::string& name, const std::string& content) {
    const std::string path = "/claim/" + name;
    ASSERT_TRUE(source.make_directories(path.substr(0, path.rfind('/'))));
    ASSERT_TRUE(source.write_file(path, content, 0640));
  }
  Result<std::string> ask(std::string_view request, std::string_view body) override {
    if (forged) return std::exchange(*forged, {});
    Result<std::string> answer = sync.answer(request, body, unix_time(1000));
    if (answer && request == kBlocksRequest) block_bytes += answer->size();
    return answer;
  }
  Result<> pass(port::Disk& disk, MirrorPass kind) {
    Staging staging(disk, "/storage/pv", "01");
    if (kind == MirrorPass::kLive) TRY(staging.prepare());
    const std::unique_ptr<port::Tree> tree = TRY(staging.open_copy());
    VerifiedFiles verified;
    TRY(verified.open(disk, staging.directory() + "/verified", kind != MirrorPass::kLive));
    node::SpaceGuard space(disk, "/", {});
    block_bytes = 0;
    return mirror_claim(*this, {*tree, verified, space}, kind);
  }
  // `phase` stands for the annotation, which a power cut does not change.
  Result<> move(port::Disk& disk, int& phase) {
    Staging staging(disk, "/storage/pv", "01");
    if (phase == 0) {
      for (const MirrorPass kind : {MirrorPass::kLive, MirrorPass::kFinal, MirrorPass::kVerify})
        TRY(pass(disk, kind));
      TRY(staging.seal());
      phase = 1;
    }
    if (phase == 1) TRY(staging.install());
    const node::KeptStore store(disk, node::AgentOptions());
    TRY(store.keep(staging.replaced(), {"01", "Replaced", {}, staging.home()}));
    phase = 2;
    return staging.remove();
  }
  Result<> unpack(std::string archive) {
    TRY(target.remove_tree(copy));
    TRY(target.make_directories(copy));
    node::StringSource bytes(std::move(archive));
    node::SpaceGuard space(target, "/", {});
    return node::unpack_volume(bytes, **target.tree(copy), space);
  }
  std::string archive() {
    backup::Capture capture({{source, "/"}, {}, {}, {}});
    EXPECT_TRUE(capture.open({"pv", {"/claim", "data"}}, world.machine().random()));
    backup::FakeWriters nobody;
    EXPECT_TRUE(capture.approach(false, nobody));
    return *backup::read_archive(capture);
  }

  port_sim::World world{1};
  port::Disk& source = world.machine().disk();
  port_sim::SimDisk target_disk{2, world.machine().clock()};
  port::Disk& target = target_disk;
  const std::string copy = "/storage/pv.transfer/01";
  SyncSource sync{{source, "/"}, "/claim"};
  std::optional<std::string> forged;
  size_t block_bytes = 0;
};

TEST_F(ClaimCopy, OnlyAWholeArchiveIsImported) {
  const std::string whole = archive();
  ASSERT_TRUE(unpack(whole));
  EXPECT_EQ(describe_tree(target, copy), describe_tree(source, "/claim"));
  for (size_t size = 0; size < whole.size(); size += 256)
    EXPECT_FALSE(unpack(whole.substr(0, size))) << size;
  EXPECT_FALSE(unpack(whole + whole));
}

TEST_F(ClaimCopy, AnArchiveWritesNothingOutside) {
  using node::tar_end, node::tar_entry;
  ASSERT_TRUE(target.make_directories("/etc") && target.write_file("/etc/key", "k", 0600));
  const std::string before = describe_tree(target, "/etc");
  EXPECT_FALSE(unpack(tar_end(tar_entry("../../../etc/key", "x"))));
  EXPECT_FALSE(unpack(tar_end(tar_entry("key", "", '1', "/etc/key"))));
  for (const char* link : {"/etc", "../../../etc"})
    EXPECT_TRUE(unpack(tar_end(tar_entry("l", "", '2', link) + tar_entry("l/key", "x"))));
  EXPECT_EQ(describe_tree(target, "/etc"), before);
}

TEST(TarHeader, HoldsNamesOfEveryLengthAndLargeFiles) {
  node::TarEntry entry;
  entry.size = uint64_t{9} << 30;
  entry.extents = {{0, entry.size}};
  for (entry.name = "n"; entry.name.size() < 1100; entry.name += 'n') {
    node::StringSource header(tar_header(entry));
    node::TarEntry read;
    ASSERT_TRUE(node::TarReader(header).next(read));
    ASSERT_EQ(read.name, "./" + entry.name);
    ASSERT_EQ(read.size, entry.size);
  }
}

TEST_F(ClaimCopy, AWalkWithSmallPagesMissesNothing) {
  std::string directory = "wide/";
  for (int depth = 0; depth < 6; ++depth, directory += "3d/") {
    for (int i = 0; i < 10; ++i)
      put(directory + std::to_string(i), "");
  }
  const std::unique_ptr<port::Tree> tree = source.tree("/claim/wide").value();
  DirectoryStack stack(*tree, 120);
  int files = 0;
  for (stack.enter(""); !stack.empty();) {
    const std::string name = *stack.peek();
    stack.move_to(name);
    if (name.empty()) stack.leave();
    if (name == "3d") stack.enter(node::child_path(stack.path(), name));
    if (name.size() == 1) ++files;
  }
  EXPECT_EQ(files, 60);
}

TEST_F(ClaimCopy, TheLastPassSendsOnlyWhatHasChanged) {
  std::string content(kSyncWindowBytes + 50'000, 'x');
  put("large", content);
  ASSERT_TRUE(pass(target, MirrorPass::kLive));
  put("large", content.replace(kSyncWindowBytes + 1, 1, "y"));
  put("a.txt", std::string(100, '\0'));
  ASSERT_TRUE(source.remove_tree("/claim/a") && source.remove("/claim/link") &&
              source.remove("/claim/z"));
  put("a", "now a file");
  put("link/file", "now a directory");
  ASSERT_TRUE(pass(target, MirrorPass::kFinal));
  EXPECT_LT(block_bytes, kSyncBlockBytes + 1000);
  EXPECT_EQ(describe_tree(target, copy), describe_tree(source, "/claim"));
  ASSERT_TRUE(pass(target, MirrorPass::kVerify));
  EXPECT_EQ(block_bytes, 0u);
}

TEST_F(ClaimCopy, AChangeAfterTheLastPassFailsTheMove) {
  ASSERT_TRUE(pass(target, MirrorPass::kLive) && pass(target, MirrorPass::kFinal));
  put("z", "a late write");
  EXPECT_FALSE(pass(target, MirrorPass::kVerify));
  ASSERT_TRUE(pass(target, MirrorPass::kFinal) && source.remove("/claim/z"));
  EXPECT_FALSE(pass(target, MirrorPass::kVerify));
}

TEST_F(ClaimCopy, EntriesOutOfPlaceAreRefused) {
  for (const std::string name : {"z", "", "..", "/z", "a", "m", "m/x", "z/x"}) {
    ClaimEntry entry;
    entry.type = node::TarType::kDirectory;
    put_entry(forged.emplace(), entry);
    entry.type = node::TarType::kSymlink;
    entry.link = ".";
    entry.name = "m";
    put_entry(*forged, entry);
    entry.name = name;
    put_entry(*forged, entry);
    EXPECT_EQ(pass(target, MirrorPass::kLive).has_value(), name == "z") << name;
  }
}

TEST_F(ClaimCopy, APowerCutAtAnyStepLeavesBothCopiesWhole) {
  const std::string wanted = describe_tree(source, "/claim");
  bool was_cut = true;
  for (uint64_t seed = 8; was_cut; ++seed) {
    SCOPED_TRACE(seed);
    port_sim::SimDisk disk(seed, world.machine().clock());
    ASSERT_TRUE(disk.make_directories("/storage/pv/earlier", 0700) && disk.sync_file_system("/"));
    const std::string earlier = describe_tree(disk, "/storage/pv");
    disk.faults().power_off_at = disk.platter().operations() + seed / 8;
    int phase = 0;
    was_cut = !move(disk, phase);
    disk.power_off();
    disk.faults().power_off_at = 0;
    disk.power_on();
    const std::string found = describe_tree(disk, "/storage/pv");
    ASSERT_TRUE(phase == 1 || found == (phase == 0 ? earlier : wanted)) << found;
    ASSERT_TRUE(move(disk, phase));
    ASSERT_EQ(describe_tree(disk, "/storage/pv"), wanted);
    ASSERT_EQ(describe_tree(disk, "/storage/.coracle/kept-01"), earlier);
  }
}

TEST_F(ClaimCopy, AMountPointIsReplacedInPlaceThroughAnyPowerCut) {
  put("lost+found/#12", "rescued");
  ASSERT_TRUE((*source.tree("/claim"))->set_owner("", 999, 999));
  const std::string whole = archive();
  // `phase` stands for the annotation. The claim has entries of the same names as the archive.
  const auto import = [&](port::Disk& disk, int& phase) -> Result<> {
    Staging staging(disk, "/usb", "01", InstallMethod::kInPlace);
    if (phase == 0) {
      TRY(staging.remove());
      TRY(staging.prepare());
      node::StringSource bytes(whole);
      node::SpaceGuard space(disk, "/", {});
      const std::unique_ptr<port::Tree> tree = TRY(staging.open_copy());
      TRY(node::unpack_volume(bytes, *tree, space));
      TRY(staging.seal());
      phase = 1;
    }
    if (phase == 1) TRY(staging.install());
    TRY(node::KeptStore(disk, node::AgentOptions())
            .keep(staging.replaced(), {"01", "", {}, "/usb"}));
    phase = 2;
    return staging.remove();
  };
  bool was_cut = true;
  for (uint64_t seed = 4; was_cut; ++seed) {
    SCOPED_TRACE(seed);
    port_sim::SimDisk sim(seed, world.machine().clock());
    port::Disk& disk = sim;
    ASSERT_TRUE(disk.make_directories("/usb/a/earlier") && disk.write_file("/usb/z", "old", 0600));
    const std::string earlier = describe_tree(disk, "/usb");
    ASSERT_TRUE(disk.make_directories("/usb/lost+found") && disk.sync_file_system("/"));
    sim.faults().power_off_at = sim.platter().operations() + seed / 4;
    int phase = 0;
    was_cut = !import(disk, phase);
    sim.power_off();
    sim.faults().power_off_at = 0;
    sim.power_on();
    ASSERT_TRUE(import(disk, phase));
    ASSERT_EQ(describe_tree(disk, "/usb/.coracle/kept-01"), earlier);
    ASSERT_TRUE(
        disk.remove_tree("/usb/.coracle") &&
        (*disk.tree("/usb"))->set_mode("lost+found", source.stat("/claim/lost+found")->mode));
    ASSERT_EQ(describe_tree(disk, "/usb"), describe_tree(source, "/claim"));
  }
}

TEST_F(ClaimCopy, AnApplicationsFilesBesideCoraclesOwnAreReplacedInPlace) {
  put(".coracle/settings", "new");
  ASSERT_TRUE(target.make_directories("/usb/.coracle") &&
              target.write_file("/usb/.coracle/settings", "old", 0600));
  Staging staging(target, "/usb", "01", InstallMethod::kInPlace);
  node::StringSource bytes(archive());
  node::SpaceGuard space(target, "/", {});
  ASSERT_TRUE(staging.prepare() && node::unpack_volume(bytes, **staging.open_copy(), space));
  EXPECT_FALSE(staging.check_claim_is_empty());
  ASSERT_TRUE(staging.seal() && staging.install());
  EXPECT_EQ(*target.read_file("/usb/.coracle/settings"), "new");
  EXPECT_EQ(*target.read_file(join({"/usb/", staging.replaced(), "/.coracle/settings"})), "old");
}

TEST_F(ClaimCopy, AnImportInPlaceRefusesCoraclesOwnNames) {
  ASSERT_TRUE(target.make_directories("/usb"));
  Staging staging(target, "/usb", "01", InstallMethod::kInPlace);
  ASSERT_TRUE(staging.prepare());
  EXPECT_TRUE(staging.check_claim_is_empty());
  ASSERT_TRUE(target.make_directories("/usb/.coracle/transfer/01/.coracle/transfer"));
  const Result<> sealed = staging.seal();
  ASSERT_FALSE(sealed);
  EXPECT_NE(sealed.error().message.find(".coracle/transfer is reserved"), std::string::npos);
}

TEST_F(ClaimCopy, APodCannotLeadAnImportOutOfItsClaim) {
  ASSERT_TRUE(target.make_directories("/usb/.coracle") && target.make_directories("/etc/01"));
  ASSERT_TRUE(target.write_file("/etc/key", "k", 0600));
  ASSERT_TRUE((*target.tree("/usb"))->make_symlink("/etc", ".coracle/transfer"));
  Staging staging(target, "/usb", "01", InstallMethod::kInPlace);
  EXPECT_FALSE(staging.prepare());
  EXPECT_FALSE(staging.open_copy());
  EXPECT_TRUE(staging.remove());
  EXPECT_TRUE(target.stat("/etc/key"));
}

TEST_F(ClaimCopy, ACopyWithoutItsSealIsNotInstalled) {
  Staging staging(target, "/storage/pv", "01");
  ASSERT_TRUE(staging.prepare() && staging.seal() && staging.prepare());
  EXPECT_FALSE(staging.install());
}

}  // namespace
}  // namespace coracle::nodeapi
