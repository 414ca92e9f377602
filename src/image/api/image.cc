// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/api/image.h"

#include <algorithm>

#include "base/bytes.h"
#include "image/api/go_json.h"
#include "image/api/string_list.h"
#include "json/tree.h"

namespace coracle::node {

std::string_view source_name(ImageSource source) {
  if (source == ImageSource::kPulled) return "pulled";
  return source == ImageSource::kFirmware ? "firmware" : "loaded";
}

bool is_digest_name(std::string_view name) {
  return name.find('@') != std::string_view::npos;
}

bool Image::has_name(std::string_view name) const {
  return has_string(names, name);
}

bool Image::is_pulled_as(std::string_view name) const {
  return has_string(pulled_names, name);
}

bool Image::is_granted(std::string_view repository, const std::vector<std::string>& keys) const {
  if (source != ImageSource::kPulled) return true;
  return std::ranges::any_of(grants, [&](std::string_view grant) {
    const size_t space = grant.find(' ');
    const std::string_view key = grant.substr(space + 1);
    return (repository.empty() || grant.substr(0, space) == repository) &&
           (key == kAnyPod || has_string(keys, key));
  });
}

std::string Image::reference_in(std::string_view repository) const {
  for (const std::string& digest : digests) {
    std::string name = join({repository, "@", digest});
    if (is_pulled_as(name)) return name;
  }
  return id;
}

namespace {

// Docker also takes a single string.
std::vector<std::string> words_of(json::Node list) {
  if (!list.is_string()) return strings_of(list);
  return {std::string(list.string())};
}

// A value of the wrong type must not mean root.
std::string user_of(json::Node config) {
  const json::Node user = go_field(config, "User");
  return !user || user.is_string() ? std::string(user.string()) : json::write(user);
}

void copy_process_config(json::Node config, Image& image) {
  image.env = words_of(go_field(config, "Env"));
  image.entrypoint = words_of(go_field(config, "Entrypoint"));
  image.command = words_of(go_field(config, "Cmd"));
  std::vector<std::string> volumes;
  for (const json::Node volume : go_field(config, "Volumes"))
    volumes.emplace_back(volume.key());
  image.volumes = std::move(volumes);
  image.work_directory = std::string(go_field(config, "WorkingDir").string());
  image.user = user_of(config);
}

// What copy_process_config() would allocate.
size_t process_config_bytes(json::Node config) {
  size_t bytes = go_field(config, "WorkingDir").string().size() + user_of(config).size();
  for (const char* list : {"Env", "Entrypoint", "Cmd", "Volumes"}) {
    bytes += go_field(config, list).string().size();
    for (const json::Node each : go_field(config, list))
      bytes += 32 + each.key().size() + each.string().size();
  }
  return bytes;
}

}  // namespace

Result<> read_image_config(std::string_view text, Image& image) {
  constexpr size_t kResidentBytesMax = 4096;
  constexpr size_t kSignalBytesMax = 64;
  json::Tree tree;
  const json::Node config = go_field(TRY(tree.parse(text)), "config");
  image.stop_signal = go_field(config, "StopSignal").string().substr(0, kSignalBytesMax);
  image.has_large_config = process_config_bytes(config) > kResidentBytesMax;
  if (!image.has_large_config) copy_process_config(config, image);
  return {};
}

Result<> read_large_config(std::string_view text, Image& image) {
  constexpr size_t kVolumesMax = 256;
  constexpr size_t kBytesMax = size_t{1024} * 1024;
  json::Tree tree;
  const json::Node config = go_field(TRY(tree.parse(text)), "config");
  if (go_field(config, "Volumes").size() > kVolumesMax)
    return fail(Code::kTooLarge, "the image declares too many volumes (the limit is 256)");
  if (process_config_bytes(config) > kBytesMax)
    return fail(
        Code::kTooLarge,
        "the variables, command and volumes of the image are too large (the limit is 1 MiB)");
  copy_process_config(config, image);
  return {};
}

void drop_large_config(Image& image) {
  if (image.has_large_config) copy_process_config({}, image);
}

}  // namespace coracle::node
