// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/store/images.h"

#include <algorithm>
#include <utility>

#include "api/pod/image_name.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/sort.h"
#include "image/api/runtime_images.h"
#include "image/api/signatures.h"
#include "image/api/string_list.h"
#include "image/node/store/image_table.h"
#include "node/disk/private_directory.h"
#include "node/disk/remove_later.h"
#include "port/jobs.h"
#include "port/save.h"

namespace coracle::node {

namespace {

constexpr size_t kShortIdMin = 12;
constexpr size_t kGrantsMax = 128;  // of one image; the oldest go first
constexpr size_t kDigestsMax = 32;

// How well the image answers to a name: 0 is best.
std::optional<int> match(const Image& image,
                         const Result<api::ImageReference>& reference,
                         std::string_view normal,
                         std::string_view id_digits) {
  const bool is_pulled = image.source == ImageSource::kPulled || image.is_pulled_as(normal);
  const bool by_name = reference && image.has_name(normal);
  const bool by_digest = reference && image.source != ImageSource::kPulled &&
                         has_string(image.digests, reference->digest);
  if ((by_name || by_digest) && !is_pulled) return image.source == ImageSource::kLoaded ? 0 : 1;
  if (by_name) return 2;
  if (id_digits.size() >= kShortIdMin && digest_hex(image.id).starts_with(id_digits))
    return image.source == ImageSource::kFirmware ? 4 : 3;
  return std::nullopt;
}

std::vector<std::string> names_in(port::Disk& disk, const std::string& directory) {
  Result<std::vector<std::string>> names = disk.list(directory);
  return names ? std::move(*names) : std::vector<std::string>();
}

}  // namespace

// Saves new configs and the table as it was when the job was made.
class Images::SaveJob final : public port::Job {
 public:
  SaveJob(Images& images, ImageOutcome outcome, ImageTasks& tasks)
      : images_(images),
        disk_(images.ports_.disk),
        paths_(images.paths_),
        configs_(std::exchange(images.unsaved_, {})),
        text_(table_text(images.images_, images.imports_)),
        outcome_(std::move(outcome)) {
    while (ImageTask* task = tasks.front()) {
      task->unlink();
      tasks_.push_back(*task);
    }
  }
  void run() override { result_ = write(); }

 private:
  // An image may be in several repositories, each with its own signatures. The oldest make way.
  void add_signatures(const std::string& id, port::FileSet& set) {
    const std::string path = paths_.signatures(id);
    for (const auto& file : set.files) {
      if (file.path == path) return;
    }
    ImageSignatures all;
    for (const NewImage& each : configs_) {
      if (each.image.id == id) all.add_text(each.signatures);
    }
    all.add_file(disk_, path);
    set.files.push_back({path, all.text()});
  }

  Result<> write() {
    port::FileSet set{paths_.root, {}};
    for (const NewImage& each : configs_) {
      if (!each.config.empty()) set.files.push_back({paths_.config(each.image.id), each.config});
      if (!each.signatures.empty()) add_signatures(each.image.id, set);
    }
    set.files.push_back({paths_.table(), text_});
    set.files.push_back({paths_.table_copy(), text_});
    return port::save(disk_, set);
  }
  void done() override {
    --images_.saves_;
    images_.is_stored_ = result_.has_value();
    if (result_) {
      images_.sweep();
      return finish_all(tasks_, outcome_);
    }
    LOG(kError, "node: cannot write the image table", kv("error", result_.error().message));
    for (NewImage& each : configs_)
      images_.unsaved_.push_back(std::move(each));
    finish_all(tasks_, std::move(result_).error().with("write the image table"));
  }

  Images& images_;
  port::Disk& disk_;
  StorePaths paths_;
  std::vector<NewImage> configs_;
  std::string text_;
  ImageOutcome outcome_;
  ImageTasks tasks_;
  Result<> result_;
};

// Pulls and loads look for layers behind this job on its queue, so none finds one that is about to
// go.
class Images::SweepJob final : public port::Job {
 public:
  explicit SweepJob(Images& images)
      : images_(images),
        disk_(images.ports_.disk),
        random_(images.ports_.random),
        paths_(images.paths_) {}
  void run() override {
    std::optional<std::set<std::string>> needed;
    call_on_loop([&] {
      if (images_.loads_ == 0) needed = images_.needed_files();
    });
    if (needed) result_ = remove(move_aside(*needed));
  }
  void done() override {
    if (!result_)
      LOG(kWarn, "node: cannot remove unused image files", kv("error", result_.error().message));
  }

 private:
  std::vector<std::string> move_aside(const std::set<std::string>& needed) const {
    std::vector<std::string> moved;
    for (const std::string& directory :
         {paths_.layers(), paths_.header_files(), paths_.configs(), paths_.downloads()}) {
      for (const std::string& name : names_in(disk_, directory)) {
        const std::string path = join({directory, "/", name});
        const std::string target = path.ends_with(".new") ? path.substr(0, path.size() - 4) : path;
        if (needed.contains(name) || needed.contains(target)) continue;
        std::string aside = paths_.temporary(random_);
        if (disk_.rename(path, aside)) moved.push_back(std::move(aside));
      }
    }
    return moved;
  }
  // The renames must be durable before anything is deleted: a layer in layers/ counts as complete.
  Result<> remove(const std::vector<std::string>& moved) const {
    if (moved.empty()) return {};
    TRY(disk_.sync_directory(paths_.layers()));
    for (const std::string& path : moved)
      TRY(disk_.remove_tree(path));
    // Journaling file systems report the space as free only after a commit.
    return disk_.sync_directory(paths_.temporaries());
  }

  Images& images_;
  port::Disk& disk_;
  port::Random& random_;
  const StorePaths paths_;
  Result<> result_;
};

Images::Images(const ImagePorts& ports, std::string root, std::string firmware_root)
    : ports_(ports),
      paths_{std::move(root)},
      firmware_{std::move(firmware_root)},
      job_queue_(ports.queues.queue(port::QueueName::kImages)) {}

Result<> Images::read() {
  port::Disk& disk = ports_.disk;
  StoredTable stored = TRY(read_table(disk, paths_));
  imports_ = std::move(stored.table.imports);
  list(std::move(stored.table.images), paths_);
  if (!firmware_.root.empty() && firmware_.root != paths_.root) {
    Result<StoredTable> firmware = read_table(disk, firmware_);
    if (firmware)
      list(std::move(firmware->table.images), firmware_);
    else
      LOG(kError, "node: cannot read the firmware's images", kv("error", firmware.error().message));
  }
  is_stored_ = !stored.needs_writing;
  return {};
}

Result<> Images::open() {
  job_queue_.drain();  // A store before may have left jobs.
  port::Disk& disk = ports_.disk;
  TRY(disk.make_directories(paths_.root, 0711));
  // On a read-only disk, the images of an earlier release must still run.
  Result<> closed = make_private_directory(disk, paths_.layers());
  if (!closed && !disk.stat(paths_.layers())) return closed;
  TRY(disk.make_directories(paths_.configs(), 0700));
  TRY(disk.make_directories(paths_.temporaries(), 0700));
  for (const std::string& name : names_in(disk, paths_.temporaries()))
    remove_later(job_queue_, disk, join({paths_.temporaries(), "/", name}));
  // On a disk that refuses this, the table and the configs are still complete files.
  static_cast<void>(port::recover_save(disk, paths_.root));
  TRY(read());
  read_unfinished();
  ++version_;
  sweep();
  ImageTasks none;
  if (!is_stored_) save({}, none);
  return {};
}

void Images::list(std::vector<Image> images, const StorePaths& paths) {
  for (Image& image : images) {
    if (&paths == &firmware_) image.source = ImageSource::kFirmware;
    const Result<> complete = complete_image(ports_.disk, paths, image);
    if (complete) {
      images_.push_back(std::move(image));
      continue;
    }
    LOG(kWarn, "node: skipped an incomplete image; load or pull it again", kv("id", image.id),
        kv("name", image.names.empty() ? "" : image.names.front()),
        kv("error", complete.error().message));
    if (&paths == &firmware_) continue;
    // Containers may still be running on the layers that it has.
    unfinished_[image.id] = {std::move(image.layers), 0, ports_.clock.now()};
    imports_.clear();
  }
}

// A record lists the files of one pull, one name on each line.
void Images::read_unfinished() {
  for (const std::string& name : names_in(ports_.disk, paths_.downloads())) {
    const std::string id = "sha256:" + name.substr(0, name.find('.'));
    if (!name.ends_with(".pull") || find_stored(id) != nullptr) continue;
    const Result<std::string> record = ports_.disk.read_file(paths_.unfinished_pull(id));
    if (!record) continue;
    Unfinished& unfinished = unfinished_[id];
    unfinished.idle_since = ports_.clock.now();
    for (const std::string_view file : split(*record, '\n'))
      unfinished.files.emplace_back(file);
  }
}

// --- Lookup

const Image* Images::find(std::string_view name) const {
  const Result<api::ImageReference> reference = api::parse_image_reference(name);
  const std::string normal = reference ? reference->name() : std::string();
  const std::string_view digits = name.starts_with("sha256:") ? digest_hex(name) : name;
  const Image* best = nullptr;
  int best_rank = 0;
  for (const Image& image : images_) {
    const std::optional<int> rank = match(image, reference, normal, digits);
    if (!rank || (best != nullptr && *rank >= best_rank)) continue;
    best = &image;
    best_rank = *rank;
  }
  return best;
}

const Image* Images::find_id(std::string_view id) const {
  const auto found = std::ranges::find(images_, id, &Image::id);
  return found == images_.end() ? nullptr : &*found;
}

Image* Images::find_stored(std::string_view id) {
  const auto found = std::ranges::find_if(images_, [&](const Image& image) {
    return image.id == id && image.source != ImageSource::kFirmware;
  });
  return found == images_.end() ? nullptr : &*found;
}

std::vector<std::string> Images::layer_paths(const Image& image) const {
  return paths_of(image).layers(image.layers);
}

std::string Images::config_path(const Image& image) const {
  return paths_of(image).config(image.id);
}

void Images::mark_used(std::string_view id) {
  if (Image* image = find_stored(id)) image->last_used = ports_.clock.now();
}

// --- Changes

void Images::add(std::vector<NewImage> added, ImageOutcome outcome, ImageTasks& tasks) {
  const auto is_new = [&](const NewImage& each) { return find_stored(each.image.id) == nullptr; };
  if (images_.size() + static_cast<size_t>(std::ranges::count_if(added, is_new)) > kImagesMax)
    return finish_all(tasks, fail(Code::kTooManyRequests,
                                  "the image store is full; run `coracle image prune` or `rm`"));
  const std::string before = table_text(images_, {});
  for (NewImage& each : added) {
    if (is_new(each)) {
      Image& image = images_.emplace_back();
      image.id = each.image.id;
      image.layers = each.image.layers;
      image.bytes = each.image.bytes;
      image.source = each.image.source;
      if (image.source == ImageSource::kPulled) image.pulled_at = ports_.clock.now();
      static_cast<void>(read_image_config(each.config, image));  // it was parsed before
      unsaved_.push_back(each);
    } else if (!each.signatures.empty()) {
      unsaved_.push_back({each.image, {}, each.signatures});
    }
    merge(each, *find_stored(each.image.id));
  }
  // A pull that confirms what the table says, as with the policy Always, writes nothing to flash.
  const bool is_pull = !outcome.image_id.empty();
  if (is_pull && is_stored_ && unsaved_.empty() && before == table_text(images_, {}))
    return finish_all(tasks, outcome);
  save(std::move(outcome), tasks);
}

void Images::merge(NewImage& added, Image& image) {
  const bool is_pull = added.image.source == ImageSource::kPulled;
  if (!is_pull) image.source = ImageSource::kLoaded;
  image.last_used = ports_.clock.now();
  for (const std::string& name : added.image.names) {
    const Image* holder = find(name);
    const bool is_held = holder != nullptr && holder->has_name(name);
    // A name that was loaded while the pull ran stays loaded.
    if (is_pull && is_held && (holder == &image || !holder->is_pulled_as(name))) continue;
    drop_name(name);
    image.names.push_back(name);
    if (is_pull) image.pulled_names.push_back(name);
  }
  for (const std::string& digest : image.digests)
    add_once(added.image.digests, digest);
  image.digests = std::move(added.image.digests);
  image.digests.resize(std::min(image.digests.size(), kDigestsMax));
  for (const std::string& grant : added.image.grants)
    add_once(image.grants, grant);
  while (image.grants.size() > kGrantsMax)
    image.grants.erase(image.grants.begin());
}

void Images::drop_name(const std::string& name) {
  for (Image& image : images_) {
    if (image.source == ImageSource::kFirmware) continue;
    std::erase(image.names, name);
    std::erase(image.pulled_names, name);
  }
}

bool Images::goes_with(const Image& image, std::string_view name) {
  const Result<std::string> normal = api::normal_image_name(name);
  return !normal || !image.has_name(*normal) ||
         std::ranges::all_of(image.names, [&](const std::string& each) {
           return each == *normal || is_digest_name(each);
         });
}

void Images::remove(const std::vector<std::string>& names, ImageTasks& tasks) {
  ImageOutcome outcome;
  std::vector<std::string> ids;
  for (const std::string& name : names) {
    const Image* image = find(name);
    if (image == nullptr) continue;
    ids.push_back(image->id);
    outcome.names.push_back(name == image->id && !image->names.empty() ? image->names[0] : name);
    if (goes_with(*image, name))
      images_.erase(images_.begin() + (image - images_.data()));
    else
      drop_name(*api::normal_image_name(name));
  }
  if (runtime_ == nullptr) {
    sweep();  // first, so that the table finds room on a full disk
    return save(std::move(outcome), tasks);
  }
  ++version_;
  subscribers_.notify();
  runtime_->remove(std::move(ids), std::move(outcome), tasks);
}

void Images::mirror(std::vector<Image> images) {
  sort(images, [](const Image& a, const Image& b) { return a.id < b.id; });
  const bool is_same = std::ranges::equal(images, images_, [](const Image& a, const Image& b) {
    return a.id == b.id && a.names == b.names && a.grants == b.grants && a.source == b.source;
  });
  if (is_same) return;
  for (Image& image : images) {
    const Image* known = find_id(image.id);
    if (known == nullptr) continue;
    image.pulled_at = known->pulled_at;
    image.last_used = known->last_used;
  }
  images_ = std::move(images);
  ++version_;
  subscribers_.notify();
}

void Images::mark_pulled(std::string_view id) {
  if (Image* image = find_stored(id)) image->pulled_at = image->last_used = ports_.clock.now();
}

void Images::save(ImageOutcome outcome, ImageTasks& tasks) {
  ++version_;
  ++saves_;
  job_queue_.submit(jobs_, std::make_unique<SaveJob>(*this, std::move(outcome), tasks));
  subscribers_.notify();
}

// --- Unfinished work

void Images::end_load() {
  --loads_;
  sweep();
}

void Images::begin_pull(const std::string& id, const std::vector<std::string>& files) {
  Unfinished& unfinished = unfinished_[id];
  ++unfinished.pulls;
  for (const std::string& file : files)
    add_once(unfinished.files, file);
}

void Images::end_pull(const std::string& id, Leftovers leftovers) {
  const auto found = unfinished_.find(id);
  ASSERT(found != unfinished_.end());
  found->second.idle_since = ports_.clock.now();
  if (--found->second.pulls > 0 || leftovers == Leftovers::kKeep) return;
  unfinished_.erase(found);
  sweep();
}

bool Images::discard_unfinished(Duration idle) {
  const size_t discarded = std::erase_if(unfinished_, [&](const auto& entry) {
    return entry.second.pulls == 0 && ports_.clock.now() - entry.second.idle_since >= idle;
  });
  if (discarded > 0) sweep();
  return discarded > 0;
}

// Layers, their tar headers and downloads by name; configs and the records of pulls by path.
std::set<std::string> Images::needed_files() const {
  std::set<std::string> needed;
  for (const Image& image : images_) {
    if (image.source == ImageSource::kFirmware) continue;
    needed.insert(image.layers.begin(), image.layers.end());
    needed.insert(paths_.config(image.id));
    needed.insert(paths_.signatures(image.id));
    // Until the table is on disk, the record of the pull protects the layers from a power cut.
    if (saves_ > 0 || !is_stored_) needed.insert(paths_.unfinished_pull(image.id));
  }
  for (const auto& [id, unfinished] : unfinished_) {
    needed.insert(unfinished.files.begin(), unfinished.files.end());
    needed.insert(paths_.unfinished_pull(id));
  }
  return needed;
}

void Images::sweep() {
  if (loads_ == 0) job_queue_.submit(jobs_, std::make_unique<SweepJob>(*this));
}

}  // namespace coracle::node
