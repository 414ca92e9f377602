// SPDX-License-Identifier: GPL-2.0-or-later
// The directory of a new layer into which the unpacker is writing, and its ancestors. Only these
// are held in memory, whatever the size of the layer. Moving the cursor creates the directories
// that the archive omits, and leaving a directory restores its modification time.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/layer_stack.h"
#include "archive/space_guard.h"

namespace coracle::node {

// Sets the owner, the mode, the modification time and those attributes that images may carry.
Result<> apply_metadata(port::Tree& tree,
                        const std::string& path,
                        const port::FileStat& stat,
                        const port::Attributes& attributes);
Result<> apply_attributes(port::Tree& tree,
                          const std::string& path,
                          const port::Attributes& attributes);

inline constexpr uint64_t kLayerEntryBytes = 4096;  // charged for each file and directory

class LayerCursor {
 public:
  LayerCursor(port::Tree& layer, const LayerStack& lower, SpaceGuard& space)
      : layer_(layer),
        lower_(lower),
        space_(space) {}

  // Follows symlinks, also those of lower layers, as if the image were the root directory. An
  // omitted directory gets the metadata that it has in the lower layers.
  Result<> enter(const std::string& directory);
  // The same for a whiteout: false if the image has no such directory, so nothing to hide.
  Result<bool> enter_existing(const std::string& directory);
  Result<> leave_all() { return leave_below(0); }

  const std::string& path() const { return open_.back().path; }
  Result<> make_opaque();
  // The entry of the lower layers that shows through in the current directory.
  std::optional<LayerStack::Entry> find_lower(std::string_view name);
  // Whether the result so far could differ over other lower layers.
  bool has_consulted_lower() const { return consulted_lower_; }

 private:
  enum class Missing : uint8_t { kCreate, kStop };
  struct Directory {
    std::string path;
    Wall modified;
    bool hides_lower = false;
  };
  struct Step {
    bool stopped = false;
    std::optional<std::string> symlink_target = {};
  };
  Result<bool> walk(std::string_view directory, Missing missing);
  Result<Step> descend(const std::string& name, Missing missing);
  Result<Step> descend_own(const std::string& path, const port::FileStat& own, Missing missing);
  Result<> create(const std::string& path, const std::optional<LayerStack::Entry>& model);
  Result<> leave_below(size_t depth);

  port::Tree& layer_;
  const LayerStack& lower_;
  SpaceGuard& space_;
  std::vector<Directory> open_ = std::vector<Directory>(1);  // the root first
  bool consulted_lower_ = false;
};

}  // namespace coracle::node
