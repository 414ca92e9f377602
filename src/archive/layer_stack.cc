// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/layer_stack.h"

#include <algorithm>

#include "archive/rooted_path.h"
#include "base/bytes.h"

namespace coracle::node {

// Layers hold no other devices: the unpacker leaves them out.
bool is_whiteout(const port::FileStat& stat) {
  return stat.type == port::FileType::kCharacterDevice;
}

bool is_opaque(port::Tree& layer, const std::string& directory) {
  const Result<port::Attributes> all = layer.attributes(directory);
  return all && std::ranges::any_of(*all, [](const auto& each) {
           return each.first == kOpaqueAttribute && each.second == "y";
         });
}

std::string child_path(std::string_view directory, std::string_view name) {
  return join({directory, directory.empty() ? "" : "/", name});
}

Result<LayerStack> LayerStack::open(port::Disk& disk, const std::vector<std::string>& directories) {
  LayerStack stack;
  for (size_t i = directories.size(); i-- > 0;)
    stack.layers_.push_back(TRY(disk.tree(directories[i])));
  return stack;
}

std::optional<LayerStack::Entry> LayerStack::find(const std::string& path) const {
  for (const std::unique_ptr<port::Tree>& layer : layers_) {
    bool hides_lower = false;
    for (size_t end = path.find('/');; end = path.find('/', end + 1)) {
      const std::string prefix = path.substr(0, end);
      const Result<port::FileStat> found = layer->stat(prefix);
      if (!found) break;
      if (is_whiteout(*found)) return std::nullopt;
      if (end == std::string::npos) return Entry{layer.get(), path, *found};
      if (found->type != port::FileType::kDirectory) return std::nullopt;
      hides_lower = hides_lower || is_opaque(*layer, prefix);
    }
    if (hides_lower) break;
  }
  return std::nullopt;
}

std::optional<LayerStack::Entry> LayerStack::resolve(std::string_view path) const {
  const auto look_up = [this](const PathEntry& next) -> Result<SymlinkTarget> {
    const std::optional<Entry> entry = find(next.path);
    if (!entry) return fail(Code::kNotFound, next.path);
    if (entry->stat.type != port::FileType::kSymlink) return SymlinkTarget();
    return SymlinkTarget(TRY(entry->layer->read_link(entry->path)));
  };
  const Result<std::string> resolved = resolve_below_root(path, RootEscape::kStayInRoot, look_up);
  if (!resolved) return std::nullopt;
  return find(resolved->empty() ? "." : *resolved);
}

std::optional<std::string> LayerStack::read_file(std::string_view path, size_t bytes_max) const {
  const std::optional<Entry> entry = resolve(path);
  if (!entry || entry->stat.type != port::FileType::kFile || entry->stat.size > bytes_max)
    return std::nullopt;
  const auto file = entry->layer->open(entry->path, port::OpenMode::kRead, 0);
  std::string text(static_cast<size_t>(entry->stat.size), '\0');
  if (!file || !(*file)->read_at(0, text.data(), text.size())) return std::nullopt;
  return text;
}

Result<std::set<std::string>> LayerStack::top_level_names() const {
  std::set<std::string> names;
  for (const std::unique_ptr<port::Tree>& layer : layers_) {
    for (std::string& name : TRY(layer->list(".")))
      names.insert(std::move(name));
  }
  return names;
}

}  // namespace coracle::node
