// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/vault.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "base/text_lines.h"
#include "json/utf8.h"
#include "pki/digest.h"
#include "pki/seal.h"
#include "port/may_exist.h"
#include "port/save.h"
#include "store/disk/pack.h"

namespace coracle::store {
namespace {

// Sealed text: this byte, u32 id of the key, what pki/seal.h makes. No object's text begins so.
constexpr char kSealed = 1;
constexpr size_t kHeadBytes = 1 + 4;
constexpr char kNewKeyNumber = 6;  // numbers of entries: entry.cc
constexpr std::string_view kAbout = "a key for Secrets";

}  // namespace

bool is_sealed(std::string_view text) {
  return text.size() > kHeadBytes && text[0] == kSealed;
}

Result<std::vector<std::string>> read_secrets_keys(port::Disk& disk, const std::string& path) {
  const auto damaged = [&path](std::string_view cause) {
    return with_reason(
        fail(Code::kCorrupt, join({path, " is damaged: ", cause, "; copy it from another server"})),
        kSecretsKeyUnusable);
  };
  const std::string bytes = TRY(disk.read_file(path));
  const Result<std::string_view> text = json::utf8_text(bytes);
  if (!text) return damaged(text.error().message + " if this is your own copy");
  std::vector<std::string> keys;
  for (const std::string& line : text_lines(std::string(*text))) {
    std::optional<std::string> key =
        from_hex(trim(std::string_view(line).substr(0, line.find('#'))));
    if (!key || key->size() != pki::kSealKeyBytes)
      return damaged(join(
          {"key ", std::to_string(keys.size() + 1), " is not a line of 64 hexadecimal digits"}));
    keys.push_back(std::move(*key));
  }
  if (keys.empty()) return damaged("it has no key");
  return keys;
}

Vault::Key Vault::make_key(std::string bytes) {
  const std::string digest = pki::sha256(bytes);
  return {get_u32(digest.data()), std::move(bytes)};
}

Result<> Vault::load() {
  if (disk_ == nullptr || !port::may_exist(*disk_, sealing_.file)) return {};
  std::vector<std::string> keys = TRY(read_secrets_keys(*disk_, sealing_.file));
  keys_.clear();
  for (std::string& key : keys)
    keys_.push_back(make_key(std::move(key)));
  return {};
}

std::string Vault::text() const {
  std::string out;
  for (const Key& key : keys_)
    out += hex(key.bytes) + "\n";
  return out;
}

std::vector<uint32_t> Vault::key_ids() const {
  std::vector<uint32_t> ids;
  ids.reserve(keys_.size());
  for (const Key& key : keys_)
    ids.push_back(key.id);
  return ids;
}

void Vault::keep(port::JobQueue& database_queue, port::JobHandle& handle) {
  if (!std::exchange(unsaved_, false)) return;
  ++saves_;
  database_queue.submit(
      handle, port::make_save_job(*disk_, sealing_.file, text(), [this](const Result<>& saved) {
        --saves_;
        if (saved) return;
        unsaved_ = true;
        LOG(kError, "store: cannot save the Secrets encryption key",
            kv("error", saved.error().message));
      }));
}

Result<> Vault::check_kept() const {
  if (!unsaved_ && saves_ == 0) return {};
  return fail(Code::kIo, join({"a new key is not saved yet in ", sealing_.file}));
}

std::string Vault::wrapping() const {
  return pki::sha256(join({kAbout, sealing_.secret}));
}

std::string Vault::new_key() const {
  std::string key(pki::kSealKeyBytes, '\0');
  random_->fill(key.data(), key.size());
  return kNewKeyNumber + pki::seal(wrapping(), kAbout, key, *random_);
}

bool Vault::is_new_key(std::string_view payload) {
  return payload.starts_with(kNewKeyNumber);
}

// Also again, when the log is replayed. Whoever cannot read it cannot read what follows: missing().
void Vault::add(std::string_view payload) {
  if (random_ == nullptr) return;
  Result<std::string> bytes = pki::unseal(wrapping(), kAbout, payload.substr(1));
  if (bytes) insert(std::move(*bytes));
}

std::string Vault::export_keys() const {
  std::string out;
  for (auto key = keys_.rbegin(); key != keys_.rend(); ++key)
    out += key->bytes;
  return out;
}

Result<> Vault::import_keys(std::string_view keys) {
  if (keys.size() % pki::kSealKeyBytes != 0)
    return fail(Code::kCorrupt, "the keys of the snapshot are damaged");
  for (size_t at = 0; random_ != nullptr && at < keys.size(); at += pki::kSealKeyBytes)
    insert(std::string(keys.substr(at, pki::kSealKeyBytes)));
  return {};
}

void Vault::insert(std::string bytes) {
  Key key = make_key(std::move(bytes));
  if (std::ranges::any_of(keys_, [&](const Key& each) { return each.id == key.id; })) return;
  LOG(kInfo, "store: Secrets are encrypted with a new key", kv("file", sealing_.file));
  keys_.insert(keys_.begin(), std::move(key));
  if (keys_.size() > kSecretsKeysMax) keys_.pop_back();
  unsaved_ = true;
}

const Vault::Key* Vault::key_of(std::string_view text) const {
  const uint32_t id = get_u32(&text[1]);
  for (const Key& key : keys_) {
    if (key.id == id) return &key;
  }
  return nullptr;
}

bool Vault::is_current(std::string_view key, std::string_view text) const {
  if (keys_.empty() || text.empty()) return true;
  if (is_sealed(text)) return key_of(text) == keys_.data();
  return api::parse_storage_key(key).kind != &api::kSecret;
}

std::string Vault::seal(std::string_view key, std::string_view text) const {
  return is_current(key, text) ? std::string() : encrypt(key, text);
}

std::string Vault::encrypt(std::string_view purpose, std::string_view text) const {
  std::string out(1, kSealed);
  put_u32(out, keys_.front().id);
  return out + pki::seal(keys_.front().bytes, purpose, text, *random_);
}

bool Vault::can_open(std::string_view text) const {
  return !is_sealed(text) || key_of(text) != nullptr;
}

Error Vault::missing() const {
  return with_reason(
      fail(Code::kCorrupt, join({"the Secrets encryption key is not in ", sealing_.file,
                                 ": copy that file from a server of the same cluster"})),
      kSecretsKeyUnusable);
}

Result<> Vault::open(std::string_view key, std::string& text) const {
  if (is_packed(text)) return unpack(text);
  if (!is_sealed(text)) return {};
  const Key* with = key_of(text);
  if (with == nullptr) return missing();
  text = TRY(pki::unseal(with->bytes, key, std::string_view(text).substr(kHeadBytes)));
  return {};
}

}  // namespace coracle::store
