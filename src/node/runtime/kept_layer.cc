// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/kept_layer.h"

#include <memory>

#include "archive/rooted_path.h"
#include "base/bytes.h"

namespace coracle::node {
namespace {

// Empty if the image has it.
std::string missing_path(const LayerStack& image, std::string_view target) {
  const std::string clean = clean_path(target);
  if (clean.empty() || has_parent_component(target)) return {};
  std::string path;
  bool exists = true;
  for (const std::string_view part : split(clean, '/')) {
    path = child_path(path, part);
    if (!exists) continue;
    const std::optional<LayerStack::Entry> found = image.resolve(path);
    exists = found.has_value();
    if (exists) path = found->path;
  }
  return exists ? std::string() : path;
}

std::string layer_description(std::string text, const std::vector<std::string>& mount_points) {
  for (const std::string& path : mount_points)
    text += join({"\n", path});
  return text;
}

Result<> make_mount_point(port::Tree& layer, std::string_view path) {
  const std::vector<std::string_view> parts = split(path, '/');
  std::string directory;
  for (size_t i = 0; i + 1 < parts.size(); ++i) {
    directory = child_path(directory, parts[i]);
    TRY(layer.make_directory(directory, 0755));
    TRY(layer.set_mode(directory, 0755));  // whatever the umask is
  }
  if (!path.ends_with('/')) TRY(layer.open(std::string(path), port::OpenMode::kCreate, 0644));
  return {};
}

}  // namespace

bool may_keep_layer(port::Disk& disk,
                    const PodDirectories& directories,
                    json::Node pod,
                    json::Node container) {
  const json::Node host_users = pod["spec"]["hostUsers"];
  if (host_users && !host_users.boolean()) return false;
  for (const json::Node mount : container["volumeMounts"]) {
    if (mount["mountPropagation"].string() == "Bidirectional") return false;
  }
  return static_cast<bool>(disk.stat(directories.data + "/sandbox/kept"));
}

std::vector<std::string> missing_mount_points(port::Disk& disk,
                                              const LayerStack& image,
                                              const std::vector<BindMount>& binds,
                                              std::string_view working_directory) {
  std::vector<std::string> paths;
  for (const BindMount& bind : binds) {
    if (bind.is_remote && !bind.sub_path.empty()) continue;  // only the shim learns its type
    const std::string path = missing_path(image, bind.target);
    if (path.empty() || path.starts_with("dev/")) continue;
    // The Pod's own files are on a file system that only its sandbox sees.
    const Result<port::FileStat> source = disk.stat(bind.source);
    const bool is_directory = source && source->type == port::FileType::kDirectory;
    if (source || bind.is_file) paths.push_back(is_directory ? path + "/" : path);
  }
  if (const std::string path = missing_path(image, working_directory); !path.empty())
    paths.push_back(path + "/");
  return paths;
}

KeptLayer::KeptLayer(port::Disk& disk, const PodDirectories& pod, const std::string& name)
    : disk_(disk),
      data_(join({pod.data, "/containers/", name})),
      bundle_(join({pod.run, "/bundles/", name})),
      stamps_(join({pod.data, "/sandbox/kept/", name.substr(0, name.rfind('-'))})) {}

// "volumes" has those of the image's VOLUMEs that are not directories of the image.
bool KeptLayer::is_empty() const {
  const Result<std::vector<std::string>> files = disk_.list(data_ + "/upper");
  const Result<port::FileStat> message = disk_.stat(data_ + "/termination-log");
  return files && files->empty() && message && message->size == 0 &&
         !disk_.stat(data_ + "/volumes");
}

bool KeptLayer::is_unchanged() const {
  return disk_.stat(stamps_ + ".root.same") && disk_.stat(stamps_ + ".message.same") && is_empty();
}

Result<> KeptLayer::create(const std::string& source,
                           const std::vector<std::string>& mount_points) {
  for (const char* stamp : {".root.same", ".message.same"})
    TRY(disk_.remove(stamps_ + stamp));
  TRY(disk_.make_directories(mount_point_directory(), 0755));
  const std::unique_ptr<port::Tree> layer = TRY(disk_.tree(mount_point_directory()));
  for (const std::string& path : mount_points)
    static_cast<void>(make_mount_point(*layer, path));  // else the runtime does, or says why not
  return disk_.write_file(bundle_ + "/layer", layer_description(source, mount_points), 0600);
}

bool KeptLayer::matches(const std::string& source,
                        const std::vector<std::string>& mount_points) const {
  const Result<std::string> saved = disk_.read_file(bundle_ + "/layer");
  return saved && *saved == layer_description(source, mount_points);
}

// The sync is the one that unmounting would do: none for a volatile overlay.
void KeptLayer::add_stamps(std::vector<port::SandboxMount>& mounts) const {
  mounts.push_back({"stamp", bundle_ + "/rootfs", stamps_ + ".root", "sync"});
  mounts.push_back({"stamp", data_ + "/termination-log", stamps_ + ".message", ""});
}

}  // namespace coracle::node
