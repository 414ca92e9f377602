// SPDX-License-Identifier: GPL-2.0-or-later
// Images in the OCI format, for archives and for the fake registry.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/unit/archive/tar_writer.h"

namespace coracle::node {

inline std::string descriptor_of(const std::string& content, std::string_view more = {}) {
  return join({R"({"digest":")", digest_of(content), R"(","size":)", std::to_string(content.size()),
               more.empty() ? "" : ",", more, "}"});
}

inline std::string json_list(const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items)
    text += (text.empty() ? "" : ",") + item;
  return "[" + text + "]";
}

// Bytes that gzip cannot shrink.
inline std::string noise(size_t bytes, std::string seed) {
  std::string out;
  while (out.size() < bytes)
    out += seed = pki::sha256(seed);
  return out.substr(0, bytes);
}

struct TestImage {
  // `layers` are tar entries; `fields` are members of the config.
  explicit TestImage(const std::vector<std::string>& layers,
                     std::string_view fields = R"("architecture":"","config":{"Cmd":["/app"]})") {
    std::vector<std::string> diff_ids;
    std::vector<std::string> descriptors;
    for (const std::string& entries : layers) {
      diff_ids.push_back('"' + digest_of(tar_end(entries)) + '"');
      blobs.push_back(gzip(tar_end(entries)));
      descriptors.push_back(descriptor_of(blobs.back()));
    }
    config = join({"{", fields, R"(,"rootfs":{"diff_ids":)", json_list(diff_ids), "}}"});
    manifest = join({R"({"schemaVersion":2,"config":)", descriptor_of(config), R"(,"layers":)",
                     json_list(descriptors), "}"});
  }

  std::vector<std::string> contents() const {
    std::vector<std::string> all = blobs;
    all.push_back(config);
    all.push_back(manifest);
    return all;
  }

  std::vector<std::string> blobs;
  std::string config;
  std::string manifest;
};

inline std::string index_of(const std::vector<std::string>& descriptors) {
  return R"({"schemaVersion":2,"manifests":)" + json_list(descriptors) + "}";
}

inline std::string named(std::string_view name) {
  return join({R"("annotations":{"org.opencontainers.image.ref.name":")", name, "\"}"});
}

inline std::string layout_archive(const std::vector<std::string>& descriptors,
                                  const std::vector<std::string>& contents) {
  std::string entries = tar_entry("index.json", index_of(descriptors));
  for (const std::string& content : contents)
    entries += tar_entry("blobs/sha256/" + digest_of(content).substr(7), content);
  return tar_end(entries);
}

inline std::string layout_archive(const TestImage& image, std::string_view name) {
  return layout_archive({descriptor_of(image.manifest, named(name))}, image.contents());
}

}  // namespace coracle::node
