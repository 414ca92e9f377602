// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/layer_cursor.h"

#include "archive/rooted_path.h"
#include "base/bytes.h"

namespace coracle::node {

// A file system without user attributes, such as tmpfs, must not make the image unusable. Missing
// capabilities would change what a program may do, so they are an error.
Result<> apply_attributes(port::Tree& tree,
                          const std::string& path,
                          const port::Attributes& attributes) {
  for (const auto& [name, value] : attributes) {
    if (name == "security.capability") TRY(tree.set_attribute(path, name, value));
    if (name.starts_with("user.")) static_cast<void>(tree.set_attribute(path, name, value));
  }
  return {};
}

// The owner comes first, because changing it clears set-id bits and capabilities.
Result<> apply_metadata(port::Tree& tree,
                        const std::string& path,
                        const port::FileStat& stat,
                        const port::Attributes& attributes) {
  TRY(tree.set_owner(path, stat.uid, stat.gid));
  if (stat.type != port::FileType::kSymlink) {
    TRY(tree.set_mode(path, stat.mode));
    TRY(apply_attributes(tree, path, attributes));
  }
  return tree.set_modified(path, stat.modified);
}

Result<> LayerCursor::enter(const std::string& directory) {
  if (directory != path()) TRY(walk(directory, Missing::kCreate));
  return {};
}

Result<bool> LayerCursor::enter_existing(const std::string& directory) {
  if (directory == path()) return true;
  return walk(directory, Missing::kStop);
}

Result<bool> LayerCursor::walk(std::string_view directory, Missing missing) {
  bool is_stopped = false;
  const auto look_up = [&](const PathEntry& entry) -> Result<SymlinkTarget> {
    ASSERT(entry.depth < open_.size());
    if (entry.depth + 1 < open_.size() && open_[entry.depth + 1].path == entry.path)
      return SymlinkTarget();
    TRY(leave_below(entry.depth));
    Step step = TRY(descend(std::string(entry.name), missing));
    is_stopped = step.stopped;
    if (is_stopped) return fail(Code::kNotFound, entry.path);
    return std::move(step.symlink_target);
  };
  const Result<std::string> found = resolve_below_root(directory, RootEscape::kStayInRoot, look_up);
  if (is_stopped) return false;
  if (!found) return found.error();
  TRY(leave_below(found->empty() ? 0 : split(*found, '/').size()));
  ASSERT(path() == *found);
  return true;
}

Result<LayerCursor::Step> LayerCursor::descend(const std::string& name, Missing missing) {
  const std::string child = child_path(path(), name);
  const Result<port::FileStat> own = layer_.stat(child);
  if (own) return descend_own(child, *own, missing);
  if (own.error().code != Code::kNotFound) return own.error();
  std::optional<LayerStack::Entry> lower = find_lower(name);
  if (lower && lower->stat.type == port::FileType::kSymlink)
    return Step{.symlink_target = TRY(lower->layer->read_link(child))};
  if (lower && lower->stat.type != port::FileType::kDirectory) lower.reset();
  if (!lower && missing == Missing::kStop) return Step{.stopped = true};
  TRY(create(child, lower));
  return Step{};
}

Result<LayerCursor::Step> LayerCursor::descend_own(const std::string& path,
                                                   const port::FileStat& own,
                                                   Missing missing) {
  if (own.type == port::FileType::kDirectory) {
    open_.push_back({path, own.modified, open_.back().hides_lower || is_opaque(layer_, path)});
    return Step{};
  }
  // A builder may list whiteouts for the children of a directory that it has replaced.
  if (missing == Missing::kStop) return Step{.stopped = true};
  if (own.type == port::FileType::kSymlink)
    return Step{.symlink_target = TRY(layer_.read_link(path))};
  if (!is_whiteout(own)) return fail(Code::kBadRequest, join({path, " is not a directory"}));
  TRY(layer_.remove(path));
  TRY(create(path, std::nullopt));
  TRY(make_opaque());
  return Step{};
}

Result<> LayerCursor::create(const std::string& path,
                             const std::optional<LayerStack::Entry>& model) {
  port::FileStat stat;
  stat.type = port::FileType::kDirectory;
  stat.mode = 0755;
  if (model) stat = model->stat;
  TRY(space_.charge(kLayerEntryBytes));
  TRY(layer_.make_directory(path, 0700));
  const port::Attributes attributes =
      model ? TRY(model->layer->attributes(path)) : port::Attributes();
  TRY(apply_metadata(layer_, path, stat, attributes));
  open_.push_back({path, stat.modified, open_.back().hides_lower});
  return {};
}

Result<> LayerCursor::leave_below(size_t depth) {
  for (; open_.size() > depth + 1; open_.pop_back())
    TRY(layer_.set_modified(open_.back().path, open_.back().modified));
  return {};
}

// overlayfs ignores the attribute on the root of a layer, so that one needs whiteouts.
Result<> LayerCursor::make_opaque() {
  open_.back().hides_lower = true;
  if (open_.size() > 1) return layer_.set_attribute(path(), kOpaqueAttribute, "y");
  consulted_lower_ = true;
  for (const std::string& name : TRY(lower_.top_level_names())) {
    const Result<port::FileStat> own = layer_.stat(name);
    if (!own) TRY(layer_.make_node(name, port::FileType::kCharacterDevice, 0, 0));
    if (own && own->type == port::FileType::kDirectory)
      TRY(layer_.set_attribute(name, kOpaqueAttribute, "y"));
  }
  return {};
}

std::optional<LayerStack::Entry> LayerCursor::find_lower(std::string_view name) {
  if (open_.back().hides_lower) return std::nullopt;
  consulted_lower_ = true;
  return lower_.find(child_path(path(), name));
}

}  // namespace coracle::node
