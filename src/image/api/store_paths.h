// SPDX-License-Identifier: GPL-2.0-or-later
// The layout of an image store on disk; docs/formats.md describes the formats.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "port/random.h"

namespace coracle::node {

// Layer names are short because overlayfs takes one page of mount options.
inline constexpr size_t kLayerNameDigits = 32;

inline std::string_view digest_hex(std::string_view digest) {
  return digest.substr(digest.find(':') + 1);
}

struct StorePaths {
  std::string root;

  std::string table() const { return root + "/refs.json"; }
  std::string table_copy() const { return root + "/refs.copy.json"; }
  std::string configs() const { return root + "/config"; }
  std::string layers() const { return root + "/layers"; }
  std::string header_files() const { return root + "/headers"; }
  std::string downloads() const { return root + "/downloads"; }
  std::string temporaries() const { return root + "/tmp"; }

  std::string config(std::string_view id) const {
    return join({configs(), "/", digest_hex(id), ".json"});
  }
  std::string signatures(std::string_view id) const {
    return join({configs(), "/", digest_hex(id), ".sig"});
  }
  std::string layer(std::string_view name) const { return join({layers(), "/", name}); }
  std::string header_file(std::string_view layer) const {
    return join({header_files(), "/", layer});
  }
  std::vector<std::string> layers(const std::vector<std::string>& names) const {
    std::vector<std::string> paths;
    paths.reserve(names.size());
    for (const std::string& name : names)
      paths.push_back(layer(name));
    return paths;
  }
  std::string download(std::string_view digest) const {
    return join({downloads(), "/", digest_hex(digest)});
  }
  std::string unfinished_pull(std::string_view id) const { return download(id) + ".pull"; }
  // A new, unused path.
  std::string temporary(port::Random& random) const {
    std::array<char, 8> bytes;
    random.fill(bytes.data(), bytes.size());
    return join({temporaries(), "/", hex({bytes.data(), bytes.size()})});
  }
};

}  // namespace coracle::node
