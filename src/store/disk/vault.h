// SPDX-License-Identifier: GPL-2.0-or-later
// The keys that Secrets are sealed with wherever a server keeps them: log, rows, snapshots,
// backups. The newest one seals, all of them open. They lie in a file of their own (0600; a key a
// line in hexadecimal, the newest first), which is all that a backup needs beside it.
//
// A new key comes to every member through the log, before the first entry that needs it, sealed by
// what only servers know. Until the first one has come, everything is stored as it is.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "port/disk.h"
#include "port/jobs.h"
#include "port/random.h"
#include "store/store.h"

namespace coracle::store {

inline constexpr size_t kSealedMore = 1 + 4 + 28;  // bytes than the text has
// A backup needs the key of its time. The database is flushed at each new key, so it never lags by
// this many.
inline constexpr size_t kSecretsKeysMax = 1024;

struct Sealing {
  std::string file;    // of the keys
  std::string secret;  // known to all servers and nobody else
};

// Outlives the store that it is opened with.
class Vault {
 public:
  class Owner {
   public:
    virtual Result<> renew_key() = 0;

   protected:
    ~Owner() = default;
  };

  Vault() = default;  // knows no keys: everything is stored as it is
  Vault(Sealing sealing, port::Disk& disk, port::Random& random)
      : sealing_(std::move(sealing)),
        disk_(&disk),
        random_(&random) {}

  std::string text() const;  // of the file: what a server that joins is given
  // The leader is asked for a new key; then all Secrets are written again.
  Result<> renew() { return owner_->renew_key(); }

  // With the newest key, which must exist. open() decrypts, given `purpose` as the key.
  std::string encrypt(std::string_view purpose, std::string_view text) const;
  std::vector<uint32_t> key_ids() const;  // the newest first
  std::optional<uint32_t> newest_key_id() const {
    return keys_.empty() ? std::nullopt : std::optional(keys_.front().id);
  }
  // After the ServiceAccount key was rotated.
  void use_secret(std::string secret) { sealing_.secret = std::move(secret); }
  const Sealing& sealing() const { return sealing_; }

  // For the store.
  void serve(Owner& owner) { owner_ = random_ == nullptr ? nullptr : &owner; }
  Result<> load();
  // Saves the file if it is outdated. The queue is that of the database, so no row that needs a
  // new key is written before it.
  void keep(port::JobQueue& database_queue, port::JobHandle& handle);
  Result<> check_kept() const;
  bool lacks_keys() const { return random_ != nullptr && keys_.empty(); }

  std::string new_key() const;  // the payload of an entry
  static bool is_new_key(std::string_view payload);
  void add(std::string_view payload);           // that entry was committed
  std::string export_keys() const;              // for a snapshot: their bytes, the oldest first
  Result<> import_keys(std::string_view keys);  // adds those that are missing

  // Whether the text of this row is as it would be written now.
  bool is_current(std::string_view key, std::string_view text) const;
  // Empty: the text is stored as it is.
  std::string seal(std::string_view key, std::string_view text) const;
  // False: sealed by a key that is not here.
  bool can_open(std::string_view text) const;
  Error missing() const;  // names the remedy
  // Makes the object's text of what was stored. kCorrupt: it is damaged, or the key is not here.
  Result<> open(std::string_view key, std::string& text) const;

 private:
  struct Key {
    uint32_t id = 0;
    std::string bytes;
  };
  static Key make_key(std::string bytes);
  void insert(std::string bytes);
  const Key* key_of(std::string_view text) const;
  std::string wrapping() const;

  Sealing sealing_;
  port::Disk* disk_ = nullptr;
  port::Random* random_ = nullptr;
  Owner* owner_ = nullptr;
  std::vector<Key> keys_;  // the newest first
  bool unsaved_ = false;
  size_t saves_ = 0;  // that are running
};

// The bytes of the keys in such a file, the newest first. People keep copies of it, so it may have
// comments, and the encoding and line ends of any editor.
Result<std::vector<std::string>> read_secrets_keys(port::Disk& disk, const std::string& path);

bool is_sealed(std::string_view text);

// Opens or creates; replays the log; detects damage (every row and record carries a checksum).
Result<std::unique_ptr<Store>> open_store(const StoreOptions& options,
                                          Vault& vault,
                                          port::Clock& clock,
                                          port::Disk& disk,
                                          port::JobQueue& log_queue,
                                          port::JobQueue& database_queue);

}  // namespace coracle::store
