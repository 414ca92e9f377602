// SPDX-License-Identifier: GPL-2.0-or-later
// Every digest that is accepted is safe to use in a path and in a URL.
#include "image/api/manifest.h"

#include "image/api/image.h"
#include "image/node/store/image_table.h"

namespace coracle::node {
namespace {

void check(const std::string& digest) {
  ASSERT(digest.size() == 71 && digest.find_first_not_of("0123456789abcdef", 7) == digest.npos);
}

void run(std::string_view text) {
  if (const Result<Manifest> manifest = parse_manifest(text)) {
    if (!manifest->is_index) check(manifest->config.digest);
    ASSERT(manifest->layers.size() <= kImageLayersMax);
    for (const Descriptor& layer : manifest->layers)
      check(layer.digest);
    if (const auto chosen = choose_manifest(*manifest, {"linux", "arm", "v6"}))
      check(chosen->digest);
  }
  if (const Result<RootFileSystem> root = parse_root_file_system(text)) {
    Image image;
    ASSERT(read_image_config(text, image));
    for (const std::string& diff_id : root->diff_ids)
      check(diff_id);
  }
  if (const Result<ImageTable> table = parse_table(text))
    ASSERT(parse_table(table_text(table->images, table->imports))->images.size() ==
           table->images.size());
}

}  // namespace
}  // namespace coracle::node

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  coracle::node::run({reinterpret_cast<const char*>(bytes), size});
  return 0;
}
