// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/repository.h"

#include <algorithm>

#include "base/sort.h"

namespace coracle::backup {
namespace {

constexpr char kCompressedFormat = 2;  // the first byte of a JSON file, instead of a brace
constexpr size_t kFrameBytes = 128 * 1024;
constexpr size_t kJsonFileMemoryBytes = 1024 * 1024;
constexpr uint64_t kJsonFileBytesMax = 256 * 1024 * 1024;
constexpr size_t kListedFilesMax = 100'000;
constexpr Duration kLockStaleAfter = minutes(30);  // as in restic, which renews its locks
// Only restic's own backups use it. It must be irreducible.
constexpr std::string_view kChunkerPolynomial = "3da3358b4dc173";

}  // namespace

Result<Id> id_of(const node::ScratchFile& file) {
  pki::Sha256 digest;
  TRY(file.for_each_piece([&](std::string_view piece) -> Result<> {
    digest.add(piece);
    return {};
  }));
  return Id::from_raw(digest.finish());
}

JsonFileText::JsonFileText(Zstd& zstd, const node::ScratchSpace& scratch)
    : zstd_(zstd),
      frames_(scratch, kJsonFileMemoryBytes) {}

Result<> JsonFileText::append(std::string_view text) {
  pending_ += text;
  return pending_.size() < kFrameBytes ? Result<>() : flush();
}

Result<> JsonFileText::flush() {
  if (frames_.size() == 0) TRY(frames_.append({&kCompressedFormat, 1}));
  TRY(frames_.append(zstd_.compress(pending_)));
  pending_.clear();
  return {};
}

Repository::Repository(const RepositoryContext& context, RepositoryKey key)
    : context_(context),
      key_(std::move(key)),
      folder_(key_.folder_name() + "/"),
      cache_(context.scratch.disk,
             context.cache_directory.empty()
                 ? ""
                 : join({context.cache_directory, "/", key_.folder_name()})) {}

Result<bool> Repository::open() {
  entries_ = TRY(store().list_names(folder_));
  return has_entry("config");
}

bool Repository::has_entry(std::string_view name) const {
  return std::ranges::count(entries_, name.substr(0, name.find('/'))) > 0;
}

// The config comes last, because it makes the folder a repository.
Result<> Repository::create() {
  TRY(write_key_file());
  return write_config();
}

Result<> Repository::check_access_files() {
  constexpr port::Extent kWhole{0, 4096};
  bool has_key = false;
  for (const Id& id : TRY(list("keys/"))) {
    const std::string text = TRY(store().get_small(path_of("keys/", id), kWhole));
    if (Id::of(text) != id) static_cast<void>(remove("keys/", id));
    has_key = has_key || (Id::of(text) == id && RepositoryKey::is_own_key_file(text));
  }
  if (!has_key) TRY(write_key_file());
  node::ScratchFile config;
  TRY(store().get(path_of("config"), kWhole, config));
  return key_.authenticate(config, {0, config.size()}) ? Result<>() : write_config();
}

Result<> Repository::write_key_file() {
  const std::string key_file = key_.key_file(store().now(), context_.job.random());
  return store().put_small(path_of("keys/", Id::of(key_file)), key_file);
}

Result<> Repository::write_config() {
  const std::string config = join({R"({"version":2,"id":")", key_.repository_id().text(),
                                   R"(","chunker_polynomial":")", kChunkerPolynomial, R"("})"});
  return store().put_small(path_of("config"), key_.encrypt(config, context_.job.random()));
}

std::string Repository::path_of(std::string_view folder, const Id& id) const {
  return join({folder_, folder, id.text()});
}

std::string Repository::pack_path(const Id& id) const {
  return path_of(join({"data/", hex(id.raw().substr(0, 1)), "/"}), id);
}

Error Repository::damaged(const std::string& path, const Error& cause) const {
  if (cause.code != Code::kCorrupt) return cause;
  return fail(Code::kCorrupt, join({store().url_of(path), " is damaged: ", cause.message}));
}

Result<std::vector<Id>> Repository::list(std::string_view folder, std::vector<Id>* old) {
  const std::string prefix = path_of(folder);
  std::vector<Id> ids;
  TRY(store().list(prefix, Listing::kChildren, [&](const ObjectEntry& object) -> Result<> {
    if (ids.size() == kListedFilesMax)
      return fail(Code::kTooLarge, join({store().url_of(prefix),
                                         " has too many files; prune the repository with restic"}));
    const std::optional<Id> id = Id::parse(object.path.substr(prefix.size()));
    if (!id) return {};
    ids.push_back(*id);
    if (old != nullptr && object.modified && store().now() - *object.modified > kUnusedDataAge)
      old->push_back(*id);
    return {};
  }));
  if (old != nullptr) sort(*old);
  sort(ids);
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  return ids;
}

Result<Id> Repository::write_json(std::string_view folder, JsonFileText& text) {
  TRY(text.flush());
  node::ScratchFile file(context_.scratch, kJsonFileMemoryBytes);
  TRY(key_.encrypt(text.frames_, context_.job.random(), file));
  const Id id = TRY(id_of(file));
  TRY(store().put(path_of(folder, id), file, id.raw()));
  cache_.add(id, file);
  return id;
}

Result<node::ScratchFile> Repository::download(std::string_view folder, const Id& id) {
  node::ScratchFile file(context_.scratch, kJsonFileMemoryBytes);
  TRY(store().get(path_of(folder, id), {0, kJsonFileBytesMax}, file));
  if (TRY(id_of(file)) != id)
    return damaged(path_of(folder, id), fail(Code::kCorrupt, "its checksum is wrong"));
  return file;
}

Result<node::ScratchFile> Repository::load(std::string_view folder, const Id& id) {
  if (std::optional<node::ScratchFile> cached = cache_.open(id)) {
    if (const Result<Id> found = id_of(*cached); found && *found == id) return std::move(*cached);
  }
  Result<node::ScratchFile> file = download(folder, id);
  if (file && folder != kLockFolder) cache_.add(id, *file);
  return file;
}

Result<> Repository::remove(std::string_view folder, const Id& id) {
  TRY(store().remove(path_of(folder, id)));
  cache_.remove(id);
  return {};
}

Result<> Repository::skip_format_byte(DecryptedSource& source,
                                      const node::ScratchFile& file) const {
  char first = 0;
  TRY(DecryptedSource(key_, file, {0, file.size()}).read(&first, 1));
  if (first == kCompressedFormat) TRY(source.read(&first, 1));
  return {};
}

Result<> Repository::check_unlocked(Locks locks) {
  for (const Id& id : TRY(list(kLockFolder))) {
    bool is_exclusive = false;
    Wall time;
    Result<> read = read_json(kLockFolder, id, [&](JsonReader& json) {
      return json.read_object([&](std::string_view name) -> Result<> {
        if (name == "time")
          time = parse_rfc3339(TRY(json.read_string())).value_or(Wall());
        else if (name == "exclusive")
          is_exclusive = TRY(json.read_boolean());
        else
          TRY(json.skip_value());
        return {};
      });
    });
    // restic renews a lock by writing another one and removing the first.
    const bool is_gone = !read && read.error().code == Code::kNotFound;
    if (is_gone) TRY(context_.job.wait(milliseconds(100)));
    if (is_gone) return check_unlocked(locks);
    if (!read && read.error().code != Code::kCorrupt) return read;
    if ((is_exclusive || locks == Locks::kAny) && store().now() - time < kLockStaleAfter)
      return fail(Code::kUnavailable, join({"restic has locked ", url(),
                                            "; if it no longer runs, run `restic unlock`"}));
  }
  return {};
}

}  // namespace coracle::backup
