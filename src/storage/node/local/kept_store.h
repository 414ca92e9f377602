// SPDX-License-Identifier: GPL-2.0-or-later
// The data of deleted and replaced claims, which a node keeps for a day. They are renamed, not
// copied, so they stay on their file system, as HOME/.coracle/kept-ID. HOME is the directory above
// the claim's, or the claim's own if that cannot be renamed. <data>/kept/ID is their record.
// A replica is kept as an image in such a directory, and its HOME is <data>/replicas.
//
// All calls block, and several threads may make them at once: a record is written before its data
// arrive, and a deletion first renames them. Pods can write to a claim, so everything below HOME is
// reached through a Tree.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "archive/space_guard.h"
#include "node/host/options.h"
#include "port/disk.h"
#include "port/nfs.h"
#include "storage/node/volumes/directory_owner.h"

namespace coracle::node {

inline constexpr Duration kKeptFor = minutes(24 * 60);
inline constexpr const char* kReplicasDirectory = "/replicas";
inline constexpr std::string_view kPrivateDirectory = ".coracle";  // in HOME

inline constexpr std::string_view kKeptDeleted = "Deleted";    // The claim was deleted.
inline constexpr std::string_view kKeptReplaced = "Replaced";  // An import replaced the files.
inline constexpr std::string_view kKeptOldCopy = "OldCopy";    // The claim is on another node now.

struct KeptRecord {
  std::string id;  // hexadecimal
  std::string reason;
  DirectoryOwner owner;
  std::string home;
  port::NfsShare share = {};  // If it has a source, HOME is the root of this share.
  std::string kept_at = {};   // by the wall clock, so it never decides when they expire
  // The first sweep sets these two. `since` is a reading of KeptClock.
  std::optional<Duration> since = {};
  std::optional<uint64_t> bytes = {};
  bool is_image = false;

  std::string path() const;  // of the data, relative to HOME
  std::string image_path() const;
};

// HOME, for as long as this object lives.
struct KeptHome {
  std::unique_ptr<port::PrivateMount> mount;
  std::string path;
  std::unique_ptr<port::Tree> tree;

  bool has_data(const KeptRecord& record) const;
};

bool is_kept_id(std::string_view text);
// Whether this path in HOME is Coracle's own. An application may use the directory's name too.
bool is_private_name(std::string_view name);  // in that directory
bool is_private_entry(port::Tree& home, std::string_view path);

class KeptStore final : public SpareSpace {
 public:
  KeptStore(port::Disk& disk, const AgentOptions& options);

  port::Disk& disk() const { return disk_; }
  const std::string& data_directory() const { return data_directory_; }
  const std::string& run_directory() const { return run_directory_; }
  std::string storage_directory() const { return data_directory_ + "/storage"; }
  std::string file(std::string_view name) const;  // in <data>/kept

  // Sets the directory `from` in `record.home` aside. An empty one is removed instead.
  Result<> keep(const std::string& from, const KeptRecord& record) const;
  Result<> keep_image(const std::string& image, KeptRecord record) const;
  Result<std::unique_ptr<port::PrivateMount>> mount_image(const std::string& image) const;
  Result<std::vector<std::string>> ids() const;
  Result<KeptRecord> read(const std::string& id) const;
  Result<> write(const KeptRecord& record) const;
  Result<KeptHome> open_home(const KeptRecord& record) const;
  Result<std::unique_ptr<port::PrivateMount>> mount(const port::NfsShare& share) const;
  // Deletes the data and then the record. It refuses data that are mounted or pinned.
  Result<> remove(const KeptRecord& record, const KeptHome& home) const;
  bool is_half_removed(const KeptRecord& record, const KeptHome& home) const;

  // A pin protects the source of a transfer, which may also be a directory in <data>/storage.
  Result<> pin(std::string_view id) const;
  Result<> unpin(std::string_view id) const;
  Result<> check_not_pinned(std::string_view id) const;
  Result<std::vector<std::string>> pins() const;

  bool free_space(const std::string& directory, uint64_t bytes) const override;

 private:
  port::Disk& disk_;
  std::string data_directory_;
  std::string run_directory_;
  port::NfsClient* nfs_;
  port::BlockDevices* block_devices_;
};

}  // namespace coracle::node
