// SPDX-License-Identifier: GPL-2.0-or-later
// The node's image store: the table in memory, and the life of the files behind it. An image is
// added only after its layers are synced. Files that neither an image nor an unfinished pull needs
// are removed by sweep(). Images of the firmware are listed too, and never changed.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/subscribers.h"
#include "image/api/image.h"
#include "image/api/store_paths.h"
#include "image/api/task.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

inline constexpr size_t kImagesMax = 2048;

struct ImagePorts {
  port::Clock& clock;
  port::Disk& disk;
  port::Random& random;
  port::JobQueues& queues;
};

class RuntimeImages;

class Images {
 public:
  Images(const ImagePorts& ports, std::string root, std::string firmware_root);

  Result<> read();  // reads the tables and writes nothing; what is incomplete is left out
  Result<> open();  // instead of read(), for a store that is to be changed
  Handle subscribe(Callback<> on_change) { return subscribers_.add(std::move(on_change)); }

  const std::vector<Image>& all() const { return images_; }
  // By any form of a name, by "sha256:<hex>" of the ID, or by 12 or more of its hex digits.
  // A loaded image comes before one of the firmware, and that before a pulled one.
  const Image* find(std::string_view name) const;
  const Image* find_id(std::string_view id) const;
  std::vector<std::string> layer_paths(const Image& image) const;  // lowest first
  std::string config_path(const Image& image) const;
  const StorePaths& paths() const { return paths_; }
  const StorePaths& paths_of(const Image& image) const {
    return image.source == ImageSource::kFirmware ? firmware_ : paths_;
  }
  uint64_t version() const { return version_; }  // moves with every change of the table
  void mark_used(std::string_view id);

  // These take over the tasks and finish them when the table is on disk.
  void add(std::vector<NewImage> added, ImageOutcome outcome, ImageTasks& tasks);
  // By name or ID. A name is taken from the image, which goes with its last tag. The caller knows
  // that the images are unused and not of the firmware.
  void remove(const std::vector<std::string>& names, ImageTasks& tasks);
  // Whether removing `name` removes the whole image.
  static bool goes_with(const Image& image, std::string_view name);

  // The archives of import/ that were loaded. A change is stored with the next one of the table.
  std::vector<std::string>& imports() { return imports_; }

  // --- With an external runtime, instead of open(): the table mirrors its images, and has no
  // files.
  void use_runtime(RuntimeImages& runtime) { runtime_ = &runtime; }
  RuntimeImages* runtime() const { return runtime_; }
  void mirror(std::vector<Image> images);
  void mark_pulled(std::string_view id);

  // --- Unfinished work
  // A job on this queue sees no layer that a sweep has already given up.
  port::JobQueue& job_queue() const { return job_queue_; }
  // A load may use any layer, so nothing is swept between these two calls.
  void begin_load() { ++loads_; }
  void end_load();
  // `files` names the layers and downloads that the pull of this image may create. They stay after
  // a failure, so that the next attempt resumes.
  void begin_pull(const std::string& id, const std::vector<std::string>& files);
  enum class Leftovers : uint8_t { kKeep, kDiscard };
  void end_pull(const std::string& id, Leftovers leftovers);
  // Discards what pulls have left that nobody has retried for this long. False: there was nothing.
  bool discard_unfinished(Duration idle);

 private:
  class SaveJob;
  class SweepJob;
  struct Unfinished {
    std::vector<std::string> files;
    size_t pulls = 0;  // that are running
    Mono idle_since;
  };
  void list(std::vector<Image> images, const StorePaths& paths);
  void read_unfinished();
  Image* find_stored(std::string_view id);
  void drop_name(const std::string& name);
  void merge(NewImage& added, Image& image);
  void save(ImageOutcome outcome, ImageTasks& tasks);
  std::set<std::string> needed_files() const;
  void sweep();

  ImagePorts ports_;
  StorePaths paths_;
  StorePaths firmware_;
  Subscribers<> subscribers_;
  RuntimeImages* runtime_ = nullptr;
  std::vector<Image> images_;      // in the order in which they were added
  std::vector<NewImage> unsaved_;  // whose configs or signatures are not on disk yet
  std::vector<std::string> imports_;
  std::map<std::string, Unfinished> unfinished_;  // by image ID
  size_t loads_ = 0;
  uint64_t version_ = 0;
  bool is_stored_ = true;  // false while the table on disk is damaged or its last write has failed
  size_t saves_ = 0;       // that are under way
  port::JobQueue& job_queue_;  // writes the table and removes files
  port::JobHandle jobs_;
};

}  // namespace coracle::node
