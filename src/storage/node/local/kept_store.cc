// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/local/kept_store.h"

#include "base/bytes.h"
#include "base/log.h"
#include "base/sort.h"
#include "node/disk/mount_table.h"
#include "port/may_exist.h"
#include "storage/node/volumes/nfs.h"

namespace coracle::node {
namespace {

constexpr std::string_view kPinSuffix = ".pin";
constexpr std::string_view kRemovingSuffix = ".removing";
constexpr std::string_view kImageFile = "/replica.img";

Result<std::vector<std::string>> list_if_present(port::Disk& disk, const std::string& path) {
  Result<std::vector<std::string>> names = disk.list(path);
  if (!names && names.error().code == Code::kNotFound) return std::vector<std::string>();
  return names;
}

bool is_plain_directory(port::Tree& tree, const std::string& path) {
  const Result<port::FileStat> found = tree.stat(path);
  return found && found->type == port::FileType::kDirectory;
}

void log_kept(const KeptRecord& record) {
  LOG(kInfo, "node: keeping the data of a claim for a day", kv("id", record.id),
      kv("claim", join({record.owner.ns, "/", record.owner.claim})), kv("reason", record.reason));
}

}  // namespace

std::string KeptRecord::path() const {
  return join({kPrivateDirectory, "/kept-", id});
}

std::string KeptRecord::image_path() const {
  return join({home, "/", path(), kImageFile});
}

bool KeptHome::has_data(const KeptRecord& record) const {
  return is_plain_directory(*tree, std::string(kPrivateDirectory)) &&
         is_plain_directory(*tree, record.path());
}

bool is_private_name(std::string_view name) {
  return name == "transfer" || name.starts_with("copy-pvc-") ||
         (name.starts_with("kept-") && is_kept_id(name.substr(0, name.find('.')).substr(5)));
}

bool is_private_entry(port::Tree& home, std::string_view path) {
  const std::vector<std::string_view> names = split(path, '/');
  if (names[0] != kPrivateDirectory) return false;
  if (names.size() > 1) return is_private_name(names[1]);
  const Result<port::Tree::Page> page = home.list_after(std::string(path), {}, 64 * 1024);
  return page && std::ranges::all_of(page->names, is_private_name);
}

bool is_kept_id(std::string_view text) {
  return !text.empty() && from_hex(text);
}

KeptStore::KeptStore(port::Disk& disk, const AgentOptions& options)
    : disk_(disk),
      data_directory_(options.data_directory),
      run_directory_(options.run_directory),
      nfs_(options.nfs),
      block_devices_(options.block_devices) {}

std::string KeptStore::file(std::string_view name) const {
  return join({data_directory_, "/kept/", name});
}

// Of a link only the link goes, so the directory that it points to stays as it is.
Result<> KeptStore::keep(const std::string& from, const KeptRecord& record) const {
  const std::unique_ptr<port::Tree> home = TRY(disk_.tree(record.home));
  const Result<port::FileStat> found = home->stat(from);
  if (!found) return found.error().code == Code::kNotFound ? Result<>() : found.error();
  if (found->type != port::FileType::kDirectory || TRY(home->list_after(from, "", 0)).names.empty())
    return home->remove(from);
  TRY(write(record));
  TRY(home->make_directory(std::string(kPrivateDirectory), 0700));
  TRY(disk_.sync_directory(record.home));
  TRY(home->rename(from, record.path()));
  TRY(disk_.sync_directory(join({record.home, "/", kPrivateDirectory})));
  log_kept(record);
  return disk_.sync_directory(record.home);
}

// The record has the size from the start, so that no sweep measures the empty directory.
Result<> KeptStore::keep_image(const std::string& image, KeptRecord record) const {
  record.is_image = true;
  record.home = data_directory_ + kReplicasDirectory;
  const std::string directory = join({record.home, "/", record.path()});
  record.bytes = TRY(disk_.stat(image)).size;
  TRY(write(record));
  TRY(disk_.make_directories(directory, 0700));
  TRY(disk_.sync_file_system(directory));
  TRY(disk_.rename(image, record.image_path()));
  log_kept(record);
  return disk_.sync_file_system(directory);
}

Result<std::unique_ptr<port::PrivateMount>> KeptStore::mount_image(const std::string& image) const {
  if (block_devices_ == nullptr) return fail(Code::kBadRequest, "this node cannot mount images");
  return block_devices_->mount_image(image, run_directory_).with("cannot open the kept replica");
}

Result<std::vector<std::string>> KeptStore::ids() const {
  std::vector<std::string> names = TRY(list_if_present(disk_, file("")));
  std::erase_if(names, [](const std::string& name) { return !is_kept_id(name); });
  return names;
}

Result<KeptRecord> KeptStore::read(const std::string& id) const {
  const std::string text = TRY(disk_.read_file(file(id)));
  json::Tree tree;
  const json::Node root = TRY(tree.parse(text).with(file(id)));
  KeptRecord record{id, std::string(root["reason"].string()), DirectoryOwner::from_json(root),
                    std::string(root["home"].string(storage_directory()))};
  record.share.source = root["nfsSource"].string();
  record.share.options = root["nfsOptions"].string();
  record.kept_at = root["keptAt"].string();
  record.is_image = root["image"].boolean();
  if (record.is_image) record.home = data_directory_ + kReplicasDirectory;
  if (root["since"]) record.since = milliseconds(root["since"].integer());
  if (root["bytes"]) record.bytes = static_cast<uint64_t>(root["bytes"].integer());
  return record;
}

// The data directory may move, so a path in it is not written.
Result<> KeptStore::write(const KeptRecord& record) const {
  json::Tree tree;
  const json::Node root = tree.make_object();
  record.owner.to_json(root);
  root.set("reason", record.reason);
  root.set("keptAt", record.kept_at);
  if (!record.share.source.empty()) {
    root.set("nfsSource", record.share.source);
    root.set("nfsOptions", record.share.options);
  } else if (record.is_image) {
    root.set("image", true);
  } else if (record.home != storage_directory()) {
    root.set("home", record.home);
  }
  if (record.since) root.set("since", record.since->ms() + (record.since->ns % 1'000'000 > 0));
  if (record.bytes) root.set("bytes", static_cast<int64_t>(*record.bytes));
  if (!disk_.stat(file(""))) {
    TRY(disk_.make_directories(file("")));
    TRY(disk_.sync_directory(data_directory_));
  }
  return disk_.replace_file(file(record.id), json::write(root) + "\n", 0600);
}

Result<std::unique_ptr<port::PrivateMount>> KeptStore::mount(const port::NfsShare& share) const {
  if (nfs_ == nullptr) return fail(Code::kBadRequest, "this node cannot mount NFS volumes");
  TRY(check_nfs_source(share.source));
  return nfs_->mount(share, run_directory_);
}

// A server that hangs must not stop the sweep of all other data, so the mount is soft.
Result<KeptHome> KeptStore::open_home(const KeptRecord& record) const {
  KeptHome home;
  if (!record.share.source.empty())
    home.mount = TRY(mount({record.share.source, record.share.options + ",soft,timeo=100"}));
  home.path = home.mount != nullptr ? home.mount->path() : record.home;
  home.tree = TRY(disk_.tree(home.path));
  return home;
}

bool KeptStore::is_half_removed(const KeptRecord& record, const KeptHome& home) const {
  return home.tree->stat(join({record.path(), kRemovingSuffix})).has_value();
}

Result<> KeptStore::remove(const KeptRecord& record, const KeptHome& home) const {
  const std::string removing = join({record.path(), kRemovingSuffix});
  TRY(check_not_pinned(record.id));
  if (home.has_data(record)) {
    if (home.mount == nullptr) TRY(check_not_mounted(disk_, join({home.path, "/", record.path()})));
    TRY(home.tree->rename(record.path(), removing));
    TRY(disk_.sync_directory(join({home.path, "/", kPrivateDirectory})));
  }
  TRY(home.tree->remove(removing));
  static_cast<void>(disk_.remove_directory(join({home.path, "/", kPrivateDirectory})));
  TRY(disk_.sync_directory(home.path));
  return disk_.remove(file(record.id));
}

Result<> KeptStore::pin(std::string_view id) const {
  TRY(disk_.make_directories(file("")));
  return disk_.replace_file(file(join({id, kPinSuffix})), {}, 0600);
}

Result<> KeptStore::unpin(std::string_view id) const {
  return disk_.remove(file(join({id, kPinSuffix})));
}

Result<> KeptStore::check_not_pinned(std::string_view id) const {
  if (!port::may_exist(disk_, file(join({id, kPinSuffix})))) return {};
  return fail(Code::kConflict, "these data are being recovered");
}

Result<std::vector<std::string>> KeptStore::pins() const {
  std::vector<std::string> pinned;
  for (const std::string& name : TRY(list_if_present(disk_, file("")))) {
    if (name.ends_with(kPinSuffix))
      pinned.push_back(name.substr(0, name.size() - kPinSuffix.size()));
  }
  return pinned;
}

// Nothing is deleted for a write that would not fit afterwards either.
bool KeptStore::free_space(const std::string& directory, uint64_t bytes) const {
  struct Spare {
    Duration since;
    std::string id;
  };
  const Result<port::FileStat> wanted = disk_.stat(directory);
  const Result<std::vector<std::string>> all = ids();
  if (!wanted || !all) return false;
  std::vector<Spare> spare;
  uint64_t total = 0;
  for (const std::string& id : *all) {
    const Result<KeptRecord> record = read(id);
    if (!record || !record->share.source.empty() || !check_not_pinned(id)) continue;
    const Result<port::FileStat> found = disk_.stat(join({record->home, "/", record->path()}));
    if (!found || found->file_system != wanted->file_system) continue;
    total += record->bytes.value_or(bytes);
    spare.push_back({record->since.value_or(Duration{INT64_MAX}), id});
  }
  if (total < bytes) return false;
  sort(spare, [](const Spare& a, const Spare& b) { return a.since < b.since; });
  bool has_freed = false;
  for (size_t i = 0; i < spare.size() && (bytes > 0 || !has_freed); ++i) {
    const Result<KeptRecord> record = read(spare[i].id);
    const Result<KeptHome> home = record ? open_home(*record) : record.error();
    if (!home || !remove(*record, *home)) continue;
    LOG(kWarn, "node: deleted kept data to free disk space", kv("id", record->id),
        kv("claim", join({record->owner.ns, "/", record->owner.claim})));
    has_freed = true;
    bytes -= std::min(bytes, record->bytes.value_or(bytes));
  }
  return has_freed;
}

}  // namespace coracle::node
