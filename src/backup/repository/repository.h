// SPDX-License-Identifier: GPL-2.0-or-later
// The files of one restic repository: their names, their encryption and their cache. What is in
// them is the matter of index.h, snapshot.h and the readers and writers of blobs. All calls block.
#pragma once

#include "archive/decompress.h"
#include "backup/repository/cipher.h"
#include "backup/repository/compression.h"
#include "backup/repository/file_cache.h"
#include "backup/repository/json_reader.h"
#include "backup/repository/object_store.h"
#include "port/job_context.h"

namespace coracle::backup {

// What a job lends to the repositories that it opens.
struct RepositoryContext {
  ObjectStore& store;
  port::JobContext& job;
  node::ScratchSpace scratch;
  std::string cache_directory;  // empty: everything is read from the store
};

// The folders of a repository whose files are JSON.
inline constexpr std::string_view kIndexFolder = "index/";
inline constexpr std::string_view kSnapshotFolder = "snapshots/";
inline constexpr std::string_view kLockFolder = "locks/";
// restic ignores this folder. It names the files that new backups must not rely on.
inline constexpr std::string_view kDamagedFolder = "damaged/";

// What is younger and unused may belong to a backup that is under way, or will be continued.
inline constexpr Duration kUnusedDataAge = minutes(24 * 60);

// The text of a JSON file that is being written. It is compressed as it grows.
class JsonFileText {
 public:
  JsonFileText(Zstd& zstd, const node::ScratchSpace& scratch);

  Result<> append(std::string_view text);

 private:
  friend class Repository;
  Result<> flush();

  Zstd& zstd_;
  node::ScratchFile frames_;
  std::string pending_;
};

class Repository {
 public:
  Repository(const RepositoryContext& context, RepositoryKey key);

  Result<bool> open();  // false: it does not exist
  Result<> create();
  // Coracle derives its keys, so only restic needs the config and the key file. This writes them
  // again if they are damaged or missing.
  Result<> check_access_files();
  bool has_entry(std::string_view name) const;  // at its top, when it was opened

  const RepositoryContext& context() const { return context_; }
  ObjectStore& store() const { return context_.store; }
  const RepositoryKey& key() const { return key_; }
  FileCache& cache() { return cache_; }
  Zstd& zstd() { return zstd_; }
  std::string url() const { return store().url_of(key_.folder_name()); }
  std::string path_of(std::string_view name) const { return join({folder_, name}); }
  std::string path_of(std::string_view folder, const Id& id) const;
  std::string pack_path(const Id& id) const;
  Error damaged(const std::string& path, const Error& cause) const;  // if the cause is kCorrupt

  // Both are sorted. `old` gets the files that were written more than a day ago.
  Result<std::vector<Id>> list(std::string_view folder, std::vector<Id>* old = nullptr);
  Result<Id> write_json(std::string_view folder, JsonFileText& text);
  // The file as it is stored, and checked against its name.
  Result<node::ScratchFile> load(std::string_view folder, const Id& id);
  Result<node::ScratchFile> download(std::string_view folder, const Id& id);  // not from the cache
  Result<> remove(std::string_view folder, const Id& id);
  Result<> mark_damaged(const Id& id) {
    return store().put_small(path_of(kDamagedFolder, id), "damaged\n");
  }

  // `read` gets a JsonReader, and returns a Result<>.
  template <class Read>
  Result<> read_json(std::string_view folder, const Id& id, Read read) {
    const node::ScratchFile file = TRY(load(folder, id));
    const auto parse = [&]() -> Result<> {
      TRY(key_.authenticate(file, {0, file.size()}));
      DecryptedSource decrypted(key_, file, {0, file.size()});
      TRY(skip_format_byte(decrypted, file));
      node::DecompressedSource text(decrypted);
      JsonReader json(text);
      TRY(read(json));
      return json.read_end();
    };
    const Result<> parsed = parse();
    return parsed ? parsed : damaged(path_of(folder, id), parsed.error());
  }

  enum class Locks : uint8_t { kExclusive, kAny };
  // Coracle writes no locks, because one that a power cut leaves behind makes restic refuse the
  // repository. It fails with kUnavailable while restic holds one.
  Result<> check_unlocked(Locks locks);

 private:
  Result<> write_key_file();
  Result<> write_config();
  Result<> skip_format_byte(DecryptedSource& source, const node::ScratchFile& file) const;

  const RepositoryContext& context_;
  const RepositoryKey key_;
  const std::string folder_;
  FileCache cache_;
  Zstd zstd_;
  std::vector<std::string> entries_;
};

Result<Id> id_of(const node::ScratchFile& file);

}  // namespace coracle::backup
