// SPDX-License-Identifier: GPL-2.0-or-later
// One image of the node, as the store lists it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace coracle::node {

// An image that was both pulled and loaded counts as loaded.
enum class ImageSource : uint8_t { kLoaded, kPulled, kFirmware };
std::string_view source_name(ImageSource source);

// The key of a grant that covers every Pod: the pull needed none of a Pod's credentials.
inline constexpr std::string_view kAnyPod = "*";

struct Image {
  std::string id;                         // the digest of the config
  std::vector<std::string> names;         // in normal form; may be empty
  std::vector<std::string> pulled_names;  // those of `names` that a registry resolved
  std::vector<std::string> digests;       // of its manifests and indexes, the preferred one first
  std::vector<std::string> layers;        // under layers/, lowest first
  // "<repository> <key>": a registry has accepted the credential with this key for the image.
  std::vector<std::string> grants;
  uint64_t bytes = 0;  // of the layers as they were distributed
  ImageSource source = ImageSource::kLoaded;

  // From the config:
  std::vector<std::string> env;  // "NAME=value"
  std::vector<std::string> entrypoint;
  std::vector<std::string> command;
  std::vector<std::string> volumes;
  std::string work_directory;
  std::string user;
  std::string stop_signal;
  bool has_large_config = false;  // Only stop_signal is in memory; see read_large_config().

  // Not stored:
  std::optional<Mono> pulled_at;
  Mono last_used;

  bool has_name(std::string_view name) const;
  // Whether a registry, and not an archive or the firmware, decides what this name means.
  bool is_pulled_as(std::string_view name) const;
  // Whether the holder of one of these credential keys may run it without asking the registry.
  // An empty repository stands for any.
  bool is_granted(std::string_view repository, const std::vector<std::string>& keys) const;
  // "<repository>@<digest>" if it was pulled from there, otherwise the ID.
  std::string reference_in(std::string_view repository) const;
};

// An image whose layers are in the store, and which is about to be listed.
struct NewImage {
  Image image;
  std::string config;           // empty if the store has the image already
  std::string signatures = {};  // ImageSignatures::text(), to add to the stored ones
};

bool is_digest_name(std::string_view name);

// Fills in what a container needs from the text of an image config, unless that is too much to keep
// in memory for every image of the node.
Result<> read_image_config(std::string_view text, Image& image);
// Fills it in for one start of a container. It fails beyond the limits of a container.
Result<> read_large_config(std::string_view text, Image& image);
void drop_large_config(Image& image);

// By reference, as written in the Pod. Valid until the store changes.
using ContainerImages = std::map<std::string, const Image*, std::less<>>;

}  // namespace coracle::node
