// SPDX-License-Identifier: GPL-2.0-or-later
// What unpacking a layer or opening an archive leaves on the disk.
#include <gtest/gtest.h>

#include "archive/layer.h"
#include "image/node/store/archive_files.h"
#include "port/sim/world.h"
#include "tests/unit/archive/string_source.h"
#include "tests/unit/archive/tar_formats.h"

namespace coracle::node {
namespace {

class UnpackingTest : public testing::Test {
 protected:
  UnpackingTest() {
    EXPECT_TRUE(disk.make_directories(paths.temporaries()));
    EXPECT_TRUE(disk.make_directories(paths.layers()));
  }
  static std::string file(const std::string& name) { return tar_entry(name, "abc"); }
  static std::string folder(const std::string& name) { return tar_entry(name, "", '5', {}, 0750); }
  static std::string soft(const std::string& name, const std::string& to) {
    return tar_entry(name, "", '2', to);
  }
  static std::string hard(const std::string& name, const std::string& to) {
    return tar_entry(name, "", '1', to);
  }
  static std::string fifo(const std::string& name) { return tar_entry(name, "", '6'); }

  // Unpacks onto the earlier layers. Returns the listing of the new one, or the error.
  std::string add(ByteSource& source) {
    const LayerStack lower = stack();
    layers.push_back("/layer" + std::to_string(++serial));
    EXPECT_TRUE(disk.make_directories(layers.back()));
    top = disk.tree(layers.back()).value();
    const Result<LayerDependence> result = unpack_layer(source, {*top, lower, space, bytes_max});
    is_dependent = result && *result == LayerDependence::kOnLowerLayers;
    return result ? std::string(trim(listing(""))) : result.error().message;
  }
  std::string add(const std::string& entries) {
    StringSource source(entries);
    return add(source);
  }
  LayerStack stack() { return LayerStack::open(disk, layers).value(); }
  // As `ls -F`; "-" marks a whiteout, and "!" an opaque directory.
  std::string listing(const std::string& directory) {
    std::string text;
    const std::vector<std::string> names = *top->list(directory.empty() ? "." : directory);
    for (const std::string& name : names) {
      const std::string path = child_path(directory, name);
      const port::FileType type = top->stat(path)->type;
      constexpr std::string_view kMarks[] = {"", "/", "@", "-", "#", "|"};
      text += join({path, kMarks[static_cast<size_t>(type)], is_opaque(*top, path) ? "! " : " "});
      if (type == port::FileType::kDirectory) text += listing(path);
    }
    return text;
  }
  void expect_metadata(const std::string& path, uint32_t mode, const port::Attributes& attributes) {
    const port::FileStat stat = *top->stat(path);
    EXPECT_EQ(std::tuple(stat.uid, stat.gid, stat.mode, stat.modified.seconds()),
              std::tuple(5u, 6u, mode, int64_t{7}))
        << path;
    EXPECT_EQ(*top->attributes(path), attributes) << path;
  }
  Result<std::string> import_layer(const std::string& blob,
                                   const std::string& digest,
                                   const std::string& plain) {
    StringSource source(blob);
    LayerImport layer(context, layer_identities({digest_of(plain)})[0]);
    TRY(layer.unpack({source, digest, bytes_max}, {}));
    return layer.commit();
  }

  port_sim::World world{1};
  port_sim::SimDisk& medium = world.machine().disk();
  port::Disk& disk = medium;
  std::unique_ptr<port::InterruptibleQueue> queue =
      world.machine().queues().create_interruptible("test");
  const StorePaths paths{"/images"};
  SpaceGuard space{disk, "/", {}};
  const ImportContext context{disk, queue->context(), paths, space};
  std::vector<std::string> layers;
  std::unique_ptr<port::Tree> top;
  uint64_t bytes_max = 1 << 30;
  int serial = 0;
  bool is_dependent = false;
};

TEST_F(UnpackingTest, EntriesBecomeWhatOverlayfsExpects) {
  add(folder("d") + file("d/old") + soft("d/up", "/") + file("f") + soft("s", "d") + fifo("p"));
  const std::string cases[][2] = {
      {folder("./") + file(".wh..wh.plnk"), ""},
      {file("x") + soft("x", "y"), "x@"},
      {file("x") + fifo("x"), "x|"},
      {folder("x") + file("x"), "x"},
      {file("x") + folder("x"), "x/!"},
      {folder("x") + file("x/y") + folder("x"), "x/ x/y"},
      {file("x") + fifo("y") + hard("y", "x") + hard("x", "x"), "x y"},
      {file("d/.wh.old"), "d/ d/old-"},
      {file("s/.wh.old"), "d/ d/old-"},
      {file("absent/.wh.x") + file("f/.wh.x"), ""},
      {file("f") + file(".wh.f"), "f"},
      {file(".wh.d") + file("d/up/x"), "d/! d/up/ d/up/x"},
      {file("d/.wh..wh..opq") + file("x") + file("d/up/x"), "d/! d/up/ d/up/x x"},
      {folder("d") + file("f") + file(".wh..wh..opq"), "d/! f p- s-"},
      {file("a/b/x") + file("a/c/x") + file("a/x"), "a/ a/b/ a/b/x a/c/ a/c/x a/x"},
      {hard("x", "s"), "s@ x@"},
      {hard("x", "p"), "x: hard link to a special file of a lower layer"},
      {hard("x", "d"), "x: hard link to d, which is not a file of the image"},
      {file("x") + file("x/y"), "x/y: x is not a directory"},
      {file(".wh..."), ".wh...: malformed whiteout"}};
  for (const auto& [entries, expected] : cases) {
    EXPECT_EQ(add(entries), expected);
    layers.pop_back();
  }
  EXPECT_TRUE(add(pax_header({"path=a\0b", 8}) + file("x")).ends_with("contains a NUL byte"));
  add(file(".wh..wh..opq"));
  EXPECT_TRUE(is_dependent);
}

TEST_F(UnpackingTest, MetadataIsKeptAndInheritedButTrustedAttributesAreDropped) {
  const std::string header = pax_header(
      "uid=5 gid=6 mtime=7 SCHILY.xattr.user.a=1 SCHILY.xattr.security.capability=2 "
      "SCHILY.xattr.trusted.overlay.opaque=y");
  const port::Attributes kept{{"security.capability", "2"}, {"user.a", "1"}};
  for (const std::string& entries :
       {join({header, folder("d"), header, file("f"), header, soft("s", "absent")}),
        file("d/x") + hard("x", "f") + hard("y", "s")}) {
    add(entries);
    expect_metadata("d", 0750, kept);
    expect_metadata("f", 0644, kept);
    expect_metadata("s", 0777, {});
    EXPECT_FALSE(is_opaque(*top, "d"));
  }
  add(file("f/x"));
  EXPECT_EQ(top->stat("f")->mode, 0755u);
}

TEST_F(UnpackingTest, ADirectoryGetsItsTimeBackAfterItsFilesAreWritten) {
  // The simulated disk does not update the time of a directory, as Linux does.
  struct Touching final : ByteSource {
    explicit Touching(std::unique_ptr<port::Tree>& layer) : tree(layer) {}
    Result<size_t> read(char* out, size_t bytes) override {
      if (tree->stat("d/x")) TRY(tree->set_modified("d", unix_time(99)));
      return source.read(out, bytes);
    }
    std::unique_ptr<port::Tree>& tree;
    StringSource source{pax_header("mtime=7") + folder("d") + file("d/x")};
  } source(top);
  EXPECT_EQ(add(source), "d/ d/x");
  EXPECT_EQ(top->stat("d")->modified.seconds(), 7);
}

TEST_F(UnpackingTest, TheLimitCountsAllFilesButNoHoles) {
  bytes_max = 5;
  add(pax_header("GNU.sparse.size=7 GNU.sparse.map=1,2,4,1") + file("f"));
  EXPECT_EQ(stack().read_file("f", 7), std::string("\0ab\0c\0\0", 7));
  EXPECT_EQ(add(file("a") + file("b")),
            "b: it unpacks to more than 5 B and is refused as a decompression bomb");
}

TEST_F(UnpackingTest, ContentEntriesAndOmittedDirectoriesAllNeedSpace) {
  medium.faults().capacity = 0x100000;
  EXPECT_NE(add(pax_header("size=3145728") + file("f")).find("at least 2.0 MiB"),
            std::string::npos);
  // With room for one empty entry.
  for (const std::string& entries : {folder("a") + folder("b"), folder("a/b"), file("a")}) {
    medium.faults().capacity = UINT64_MAX;
    ASSERT_TRUE(space.charge(0x200000) && space.charge(0x100000 - 4096));
    medium.faults().capacity = 1000;
    EXPECT_NE(add(entries).find("no space left on the disk: at least"), std::string::npos);
  }
}

TEST_F(UnpackingTest, TheReserveOfBytesAndInodesStaysFree) {
  medium.faults().capacity = 3 << 20;
  SpaceGuard guard(disk, "/", {1 << 20, 0});
  EXPECT_TRUE(guard.require(2 << 20) && guard.charge(1));
  medium.faults().capacity = 3 << 19;
  EXPECT_TRUE(guard.charge((1 << 20) - 1));
  EXPECT_FALSE(guard.has_refused());
  for (int attempt = 0; attempt < 2; ++attempt)
    EXPECT_EQ(
        guard.charge(1).error().message,
        "no space left on the disk: at least 512.0 KiB more are needed, 1.5 MiB are free, and "
        "1.0 MiB stay reserved for running Pods");
  EXPECT_TRUE(guard.has_refused());
  EXPECT_TRUE(SpaceGuard(disk, "/", {0, disk.space("/")->inodes_free})
                  .require(0)
                  .error()
                  .message.ends_with("inodes are free"));
}

TEST_F(UnpackingTest, TheMergedViewHidesWhatOverlayfsHides) {
  add(file("a/x") + file("b/x") + file("c/x") + file("f"));
  add(soft("a", "d") + file("d/x") + file("b/.wh..wh..opq") + folder("c") + file(".wh.f") +
      soft("loop", "loop"));
  const LayerStack view = stack();
  for (const char* path : {"a/x", "b/x", "f"})
    EXPECT_FALSE(view.find(path)) << path;
  for (const char* path : {"loop", "c", "absent/../c/x"})
    EXPECT_FALSE(view.read_file(path, 9)) << path;
  EXPECT_EQ(view.read_file("c/x", 3), "abc");
  EXPECT_FALSE(view.read_file("c/x", 2));
}

TEST_F(UnpackingTest, AFailedImportNamesTheFirstCauseAndLeavesNothing) {
  const std::string plain = file("f");
  const std::string other = digest_of("other");
  const auto refusal = [&](const std::string& blob, const std::string& digest) {
    return import_layer(blob, digest, plain).error().message;
  };
  const std::string garbage(5000, 'x');
  EXPECT_EQ(refusal(garbage, other),
            "the blob does not match its digest: it has " + digest_of(garbage));
  EXPECT_EQ(refusal(garbage, digest_of(garbage)), "tar header with a wrong checksum");
  EXPECT_EQ(refusal(file("g"), ""), "content does not match the diff ID");
  bytes_max = 1000;
  EXPECT_TRUE(refusal(plain, other).ends_with("decompression bomb"));
  bytes_max = 2000;
  queue->interrupt();
  EXPECT_FALSE(import_layer(plain, "", plain));
  EXPECT_TRUE(disk.list(paths.temporaries())->empty());
}

TEST_F(UnpackingTest, ACommittedLayerSurvivesAPowerCutAndASecondImport) {
  for (int i = 0; i < 8; ++i) {
    const std::string plain = tar_entry("f", std::to_string(i));
    const std::string name = *import_layer(plain, "", plain);
    medium.power_off();
    medium.power_on();
    EXPECT_EQ(*disk.read_file(paths.layer(name) + "/f"), std::to_string(i));
    EXPECT_EQ(find_layer(disk, paths, layer_identities({digest_of(plain)})[0]), name);
    EXPECT_EQ(*import_layer(plain, "", plain), name);
  }
}

TEST_F(UnpackingTest, ArchiveMembersAreFoundThroughLinks) {
  const std::string archive =
      folder("d") + file("./d/f") + soft("d/s", "f") + hard("d/h", "d/f") + soft("loop", "loop");
  for (const std::string& bytes : {archive, gzip(archive)}) {
    ASSERT_TRUE(disk.write_file("/a.tar", bytes, 0600));
    ArchiveFiles files(context);
    ASSERT_TRUE(files.open("/a.tar"));
    for (const char* name : {"d/f", "d/s", "d/h"})
      EXPECT_EQ(*files.text(name), "abc");
    for (const char* name : {"d", "loop", "absent"})
      EXPECT_FALSE(files.has(name)) << name;
    EXPECT_EQ(disk.list(paths.temporaries())->empty(), bytes == archive);
  }
  EXPECT_TRUE(disk.list(paths.temporaries())->empty());
  SpaceGuard full(disk, "/", {UINT64_MAX, 0});
  EXPECT_FALSE(ArchiveFiles({disk, queue->context(), paths, full}).open("/a.tar"));
}

TEST_F(UnpackingTest, AnArchiveMayBeADirectoryButNoFifo) {
  add(file("f") + fifo("p"));
  ArchiveFiles files(context);
  EXPECT_TRUE(
      files.open(layers[0] + "/p").error().message.ends_with("neither a file nor a directory"));
  ASSERT_TRUE(files.open(layers[0]));
  EXPECT_EQ(*files.text("f"), "abc");
  EXPECT_EQ(files.text("g").error().message, "the archive lacks g");
}

}  // namespace
}  // namespace coracle::node
