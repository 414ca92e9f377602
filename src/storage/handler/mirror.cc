// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/mirror.h"

#include <vector>

#include "archive/layer_cursor.h"
#include "archive/volume_entry.h"
#include "base/bytes.h"
#include "storage/handler/file_sync.h"

namespace coracle::nodeapi {
namespace {

// Merges the source's walk with its own. The parent of an entry is always a directory that this
// pass has entered, so no path leads through a symlink.
class Mirror {
 public:
  Mirror(SyncPeer& source, const MirrorTarget& target, MirrorPass pass)
      : source_(source),
        target_(target),
        tree_(target.tree),
        pass_(pass),
        directories_(tree_) {}
  Result<> run();

 private:
  Result<> take(const ClaimEntry& entry);
  Result<> advance_to(std::string_view path);
  Result<> remove_before(std::string_view name);  // empty: all that is left
  Result<> leave_directory();
  bool is_current(const ClaimEntry& entry, const port::FileStat& own);
  Result<bool> update(const ClaimEntry& entry, const Result<port::FileStat>& own);

  SyncPeer& source_;
  const MirrorTarget target_;
  port::Tree& tree_;
  const MirrorPass pass_;
  DirectoryStack directories_;
  std::vector<Wall> modified_;  // of these directories
};

Error changed_while_locked(std::string_view path) {
  return fail(
      Code::kCorrupt,
      join({path,
            " has changed after the claim's Pods were stopped; stop the program that writes it"}));
}

Result<> Mirror::run() {
  ClaimEntry entry;
  for (uint64_t page = 0;; ++page) {
    std::string request;
    put_u64(request, page);
    const std::string response = TRY(source_.ask(kEntriesRequest, request));
    if (response.empty() && page > 0) break;
    FieldReader fields(response);
    do {
      if (!read_entry(fields, entry)) return malformed_sync_message();
      TRY(take(entry));
    } while (!fields.at_end());
  }
  while (!directories_.empty())
    TRY(leave_directory());
  return {};
}

Result<> Mirror::take(const ClaimEntry& entry) {
  const bool is_directory = entry.type == node::TarType::kDirectory;
  if (!directories_.empty())
    TRY(advance_to(entry.name));
  else if (!entry.name.empty() || !is_directory)
    return malformed_sync_message();
  const Result<port::FileStat> own = tree_.stat(entry.name);
  const bool was_current = own && is_current(entry, *own);
  const bool is_verified = was_current || TRY(update(entry, own));
  if (entry.type == node::TarType::kHardLink) return {};
  if (is_directory || !was_current) TRY(node::restore_metadata(tree_, entry.name, entry));
  if (!is_directory) return is_verified ? target_.verified.add(entry) : Result<>();
  directories_.enter(entry.name);
  modified_.push_back(entry.modified);
  return {};
}

Result<> Mirror::advance_to(std::string_view path) {
  const size_t slash = path.rfind('/');
  const std::string_view parent = path.substr(0, slash == std::string_view::npos ? 0 : slash);
  const std::string name(path.substr(slash + 1));
  while (directories_.path().size() > parent.size())
    TRY(leave_directory());
  if (directories_.path() != parent || name <= directories_.position())
    return malformed_sync_message();
  TRY(remove_before(name));
  directories_.move_to(name);
  return {};
}

Result<> Mirror::remove_before(std::string_view name) {
  while (true) {
    const std::string own = TRY(directories_.peek());
    if (own.empty() || (!name.empty() && own >= name)) return {};
    const std::string path = node::child_path(directories_.path(), own);
    if (pass_ == MirrorPass::kVerify) return changed_while_locked(path);
    TRY(tree_.remove(path));
    directories_.move_to(own);
  }
}

Result<> Mirror::leave_directory() {
  TRY(remove_before({}));
  if (TRY(tree_.stat(directories_.path())).modified != modified_.back())
    TRY(tree_.set_modified(directories_.path(), modified_.back()));
  directories_.leave();
  modified_.pop_back();
  return {};
}

bool Mirror::is_current(const ClaimEntry& entry, const port::FileStat& own) {
  if (entry.type == node::TarType::kDirectory) return own.type == port::FileType::kDirectory;
  if (entry.type != node::TarType::kHardLink)
    return target_.verified.was_verified(entry) &&
           (entry.type != node::TarType::kFile || own.size == entry.size);
  const Result<port::FileStat> first = tree_.stat(entry.link);
  return first && first->inode == own.inode;
}

// Returns whether the next pass may rely on the result.
Result<bool> Mirror::update(const ClaimEntry& entry, const Result<port::FileStat>& own) {
  if (pass_ == MirrorPass::kVerify) return changed_while_locked(entry.name);
  TRY(target_.space.charge(node::kLayerEntryBytes));
  const bool is_file = entry.type == node::TarType::kFile;
  // The other names of a file may no longer belong to it.
  if (own && (!is_file || own->type != port::FileType::kFile || own->links > 1))
    TRY(tree_.remove(entry.name));
  if (!is_file) {
    TRY(entry.type == node::TarType::kHardLink
            ? tree_.make_hard_link(entry.link, entry.name)
            : node::create_without_content(tree_, entry.name, entry));
    return pass_ == MirrorPass::kFinal || !entry.is_recent;
  }
  const port::OpenMode mode = own ? port::OpenMode::kCreate : port::OpenMode::kCreateNew;
  const std::unique_ptr<port::File> file = TRY(tree_.open(entry.name, mode, 0600));
  const FileSynced synced = TRY(sync_file(source_, entry, *file, target_.space));
  return synced >=
         (pass_ == MirrorPass::kFinal ? FileSynced::kEqualForNow : FileSynced::kEqualUntilChanged);
}

}  // namespace

Result<> mirror_claim(SyncPeer& source, const MirrorTarget& target, MirrorPass pass) {
  return Mirror(source, target, pass).run();
}

}  // namespace coracle::nodeapi
