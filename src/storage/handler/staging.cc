// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/staging.h"

#include "archive/volume_entry.h"
#include "base/bytes.h"
#include "node/disk/mount_table.h"
#include "port/may_exist.h"
#include "storage/node/local/kept_store.h"
#include "storage/node/volumes/directory_size.h"

namespace coracle::nodeapi {
namespace {

constexpr const char* kLostAndFound = "lost+found";

std::string without_last_slashes(const std::string& path) {
  return path.substr(0, path.find_last_not_of('/') + 1);
}

std::string directory_above(const std::string& path) {
  return path.substr(0, std::max<size_t>(path.rfind('/'), 1));
}

Result<bool> has_entry(port::Tree& tree, const std::string& path) {
  const Result<port::FileStat> found = tree.stat(path);
  if (!found && found.error().code != Code::kNotFound) return found.error();
  return found.has_value();
}

Result<> copy_directory_metadata(port::Tree& tree, const std::string& from, const std::string& to) {
  const port::FileStat stat = TRY(tree.stat(from));
  node::TarEntry entry;
  entry.type = node::TarType::kDirectory;
  entry.mode = stat.mode;
  entry.uid = stat.uid;
  entry.gid = stat.gid;
  entry.modified = stat.modified;
  entry.attributes = TRY(node::portable_attributes(tree, from));
  return node::restore_metadata(tree, to, entry);
}

template <class Wanted>
Result<> move_entries(port::Tree& tree,
                      const std::string& from,
                      const std::string& to,
                      Wanted is_wanted) {
  return node::for_each_name(tree, from, [&](const std::string& name) -> Result<bool> {
    if (is_wanted(name)) TRY(tree.rename(join({from, "/", name}), join({to, "/", name})));
    return true;
  });
}

bool is_moved_whole(std::string_view name) {
  return name != node::kPrivateDirectory && name != kLostAndFound;
}

// An import in place cannot put these where the archive has them.
Result<> check_no_private_names(port::Tree& home, const std::string& root) {
  const std::string directory = join({root, "/", node::kPrivateDirectory});
  const Result<port::FileStat> found = home.stat(directory);
  if (!found) return {};
  if (found->type != port::FileType::kDirectory)
    return fail(Code::kBadRequest, join({"only a directory can be named ", node::kPrivateDirectory,
                                         " at the top of a mounted volume"}));
  return node::for_each_name(home, directory, [](const std::string& name) -> Result<bool> {
    if (!node::is_private_name(name)) return true;
    return fail(Code::kBadRequest,
                join({"the name ", node::kPrivateDirectory, "/", name,
                      " is reserved in a mounted volume; leave it out of the archive"}));
  });
}

// The file system keeps its own directory, and gets the files that the archive had in it.
Result<> merge_lost_and_found(port::Tree& home, const std::string& source) {
  const std::string from = join({source, "/", kLostAndFound});
  const Result<port::FileStat> found = home.stat(from);
  if (!found) return {};
  if (!TRY(has_entry(home, kLostAndFound))) return home.rename(from, kLostAndFound);
  if (found->type != port::FileType::kDirectory) return {};
  return move_entries(home, from, kLostAndFound, [&](const std::string& name) {
    return !home.stat(join({kLostAndFound, "/", name}));
  });
}

// An application may keep files of its own in a directory with the name of Coracle's.
Result<> move_beside_private_entries(port::Tree& home,
                                     const std::string& from_root,
                                     const std::string& to_root) {
  const std::string from = join({from_root, "/", node::kPrivateDirectory});
  const std::string to = join({to_root, "/", node::kPrivateDirectory});
  const Result<port::FileStat> found = home.stat(from);
  if (!found || found->type != port::FileType::kDirectory) return {};
  return node::for_each_name(home, from, [&](const std::string& name) -> Result<bool> {
    if (node::is_private_name(name)) return true;
    TRY(home.make_directory(to, 0700));
    TRY(copy_directory_metadata(home, from, to));
    TRY(home.rename(join({from, "/", name}), join({to, "/", name})));
    return true;
  });
}

}  // namespace

Result<InstallMethod> install_method(port::Disk& disk, const std::string& claim) {
  const std::string path = without_last_slashes(claim);
  if (path.empty()) return InstallMethod::kInPlace;
  if (!port::may_exist(disk, path)) return InstallMethod::kRename;
  const std::unique_ptr<port::Tree> above = TRY(disk.tree(directory_above(path)));
  const port::FileStat own = TRY(above->stat(path.substr(path.rfind('/') + 1)));
  const bool is_fixed = own.type != port::FileType::kDirectory ||
                        own.file_system != TRY(above->stat("")).file_system ||
                        TRY(node::is_mount_point(disk, path));
  return is_fixed ? InstallMethod::kInPlace : InstallMethod::kRename;
}

bool is_claim_data(port::Tree& claim, std::string_view name) {
  return name != kLostAndFound && !node::is_private_entry(claim, name);
}

Staging::Staging(port::Disk& disk,
                 const std::string& claim,
                 const std::string& id,
                 InstallMethod method)
    : disk_(disk),
      method_(method),
      id_(id) {
  const std::string path = without_last_slashes(claim);
  const bool is_in_place = method == InstallMethod::kInPlace;
  home_ = is_in_place ? path : directory_above(path);
  claim_ = is_in_place ? "." : path.substr(path.rfind('/') + 1);
  directory_ =
      is_in_place ? join({node::kPrivateDirectory, "/transfer"}) : join({claim_, kStagingSuffix});
  copy_ = join({directory_, "/", id});
}

bool Staging::has_replaced_data() {
  const Result<std::unique_ptr<port::Tree>> home = open_home();
  return home && (*home)->stat(replaced());
}

Result<> Staging::prepare() {
  if (method_ == InstallMethod::kRename) TRY(disk_.make_directories(home_));
  const std::unique_ptr<port::Tree> home = TRY(open_home());
  if (method_ == InstallMethod::kInPlace)
    TRY(home->make_directory(std::string(node::kPrivateDirectory), 0700));
  TRY(home->make_directory(directory_, 0700));
  TRY(home->make_directory(copy_, 0700));
  for (const std::string& name : TRY(home->list(directory_))) {
    if (name != id_) TRY(home->remove(join({directory_, "/", name})));
  }
  return disk_.sync_directory(directory());
}

// The comparison finds a symlink that a Pod has put on the way.
Result<std::unique_ptr<port::Tree>> Staging::open_copy() {
  std::unique_ptr<port::Tree> copy = TRY(disk_.tree(join({home_, "/", copy_})));
  const port::FileStat opened = TRY(copy->stat(""));
  const port::FileStat beneath = TRY(TRY(open_home())->stat(copy_));
  if (opened.inode != beneath.inode || opened.file_system != beneath.file_system)
    return fail(Code::kConflict, join({directory(), " was replaced"}));
  return copy;
}

Result<> Staging::inherit_root() {
  const std::unique_ptr<port::Tree> home = TRY(open_home());
  if (!TRY(has_entry(*home, claim_))) return home->set_mode(copy_, 0777);
  return copy_directory_metadata(*home, claim_, copy_);
}

Result<> Staging::unwrap(const std::string& folder) {
  const std::unique_ptr<port::Tree> home = TRY(open_home());
  const std::string wrapped = copy_ + ".wrapped";
  TRY(home->rename(copy_, wrapped));
  TRY(home->rename(join({wrapped, "/", folder}), copy_));
  if (TRY(home->stat(copy_)).type != port::FileType::kDirectory)
    return fail(Code::kBadRequest, join({folder, " is no directory in the archive"}));
  return {};
}

Result<> Staging::seal(const std::string& source) {
  if (method_ == InstallMethod::kInPlace) TRY(check_no_private_names(*TRY(open_home()), copy_));
  TRY(disk_.sync_file_system(home_));
  return write_small_file(*TRY(open_home()), copy_ + ".sealed", source);
}

Result<> Staging::check_sealed() {
  Result<std::unique_ptr<port::Tree>> home = open_home();
  TRY((home ? (*home)->stat(copy_ + ".sealed") : home.error()).with("the new copy is lost"));
  return {};
}

Result<> Staging::check_claim_is_empty() {
  const std::string path = join({home_, "/", claim_});
  if (!port::may_exist(disk_, path)) return {};
  const std::unique_ptr<port::Tree> claim = TRY(disk_.tree(path));
  return node::for_each_name(*claim, "", [&claim](const std::string& name) -> Result<bool> {
    if (!is_claim_data(*claim, name)) return true;
    return fail(Code::kAlreadyExists, "the claim has data; use --force to replace them");
  });
}

Result<> Staging::install() {
  TRY(check_sealed());
  const std::unique_ptr<port::Tree> home = TRY(open_home());
  std::string source = TRY(read_small_file(*home, copy_ + ".sealed"));
  if (source.empty()) source = copy_;
  if (source == claim_ || !TRY(has_entry(*home, source))) return disk_.sync_file_system(home_);
  if (method_ == InstallMethod::kInPlace) return install_in_place(*home, source);
  if (TRY(has_entry(*home, claim_))) TRY(rename_durably(*home, claim_, replaced()));
  return rename_durably(*home, source, claim_);
}

// The file <id>.emptied says that all entries of the claim are new ones. It holds the time that the
// copy's root had before its entries left.
Result<> Staging::install_in_place(port::Tree& home, const std::string& source) {
  const std::string emptied = copy_ + ".emptied";
  if (!TRY(has_entry(home, emptied))) {
    TRY(home.make_directory(replaced(), 0700));
    TRY(copy_directory_metadata(home, claim_, replaced()));
    TRY(disk_.sync_file_system(home_));
    TRY(move_entries(home, claim_, replaced(), is_moved_whole));
    TRY(move_beside_private_entries(home, claim_, replaced()));
    TRY(disk_.sync_file_system(home_));
    TRY(write_small_file(home, emptied, std::to_string(TRY(home.stat(source)).modified.ns)));
  }
  TRY(move_entries(home, source, claim_, is_moved_whole));
  TRY(move_beside_private_entries(home, source, claim_));
  TRY(merge_lost_and_found(home, source));
  TRY(copy_directory_metadata(home, source, claim_));
  if (const auto modified = parse_signed(TRY(read_small_file(home, emptied))))
    TRY(home.set_modified(claim_, Wall{*modified}));
  TRY(disk_.sync_file_system(home_));
  return home.remove(source);
}

Result<> Staging::set_moved_claim_aside() {
  const std::string path = join({home_, "/", claim_});
  if (!port::may_exist(disk_, path)) return {};
  TRY(node::check_not_mounted(disk_, path));
  const std::unique_ptr<port::Tree> home = TRY(open_home());
  TRY(home->make_directory(directory_, 0700));
  return rename_durably(*home, claim_, directory_ + "/moved");
}

Result<> Staging::remove() {
  if (!port::may_exist(disk_, home_)) return {};
  TRY(TRY(open_home())->remove(directory_));
  if (method_ == InstallMethod::kInPlace)  // It stays if it holds kept data.
    static_cast<void>(disk_.remove_directory(join({home_, "/", node::kPrivateDirectory})));
  return {};
}

Result<std::string> Staging::read_small_file(port::Tree& home, const std::string& path) {
  const std::unique_ptr<port::File> file = TRY(home.open_regular(path, TRY(home.stat(path)).inode));
  std::string text(256, '\0');
  text.resize(TRY(file->read_at(0, text.data(), text.size())));
  return text;
}

Result<> Staging::write_small_file(port::Tree& home,
                                   const std::string& path,
                                   std::string_view text) {
  const std::string fresh = path + ".new";
  TRY(home.remove(fresh));
  const std::unique_ptr<port::File> file = TRY(home.open(fresh, port::OpenMode::kCreateNew, 0600));
  TRY(file->write_at(0, text));
  TRY(file->sync());
  return rename_durably(home, fresh, path);
}

Result<> Staging::rename_durably(port::Tree& home, const std::string& from, const std::string& to) {
  TRY(home.rename(from, to));
  TRY(disk_.sync_directory(directory()));
  return disk_.sync_directory(home_);
}

}  // namespace coracle::nodeapi
