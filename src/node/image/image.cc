// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/image/image.h"

#include <algorithm>

#include "base/bytes.h"
#include "json/tree.h"
#include "node/image/string_list.h"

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

void copy_process_config(json::Node config, Image& image) {
  image.env = strings_of(config["Env"]);
  image.entrypoint = strings_of(config["Entrypoint"]);
  image.command = strings_of(config["Cmd"]);
  std::vector<std::string> volumes;
  for (const json::Node volume : config["Volumes"])
    volumes.emplace_back(volume.key());
  image.volumes = std::move(volumes);
  image.work_directory = std::string(config["WorkingDir"].string());
  image.user = std::string(config["User"].string());
}

// What copy_process_config() would allocate.
size_t process_config_bytes(json::Node config) {
  size_t bytes = config["WorkingDir"].string().size() + config["User"].string().size();
  for (const char* list : {"Env", "Entrypoint", "Cmd", "Volumes"}) {
    for (const json::Node each : config[list])
      bytes += 32 + each.key().size() + each.string().size();
  }
  return bytes;
}

}  // namespace

Result<> read_image_config(std::string_view text, Image& image) {
  constexpr size_t kResidentBytesMax = 4096;
  constexpr size_t kSignalBytesMax = 64;
  json::Tree tree;
  const json::Node config = TRY(tree.parse(text))["config"];
  image.stop_signal = config["StopSignal"].string().substr(0, kSignalBytesMax);
  image.has_large_config = process_config_bytes(config) > kResidentBytesMax;
  if (!image.has_large_config) copy_process_config(config, image);
  return {};
}

Result<> read_large_config(std::string_view text, Image& image) {
  constexpr size_t kVolumesMax = 256;
  constexpr size_t kBytesMax = size_t{1024} * 1024;
  json::Tree tree;
  const json::Node config = TRY(tree.parse(text))["config"];
  if (config["Volumes"].size() > kVolumesMax)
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
