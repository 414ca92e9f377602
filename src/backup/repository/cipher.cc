// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/cipher.h"

#include "json/writer.h"
#include "pki/scrypt.h"

namespace coracle::backup {
namespace {

constexpr int64_t kScryptCost = 1024;  // The password is a random key, so it needs no stretching.
constexpr size_t kSaltBytes = 64;
constexpr uint64_t kPieceBytes = 16 * 1024;  // The allocator maps new pages for each large buffer.

std::string random_bytes(port::Random& random, size_t count) {
  std::string bytes(count, '\0');
  random.fill(bytes.data(), count);
  return bytes;
}

}  // namespace

RepositoryKey::RepositoryKey(std::string_view secrets_key) : secret_(secrets_key) {
  const std::string mac = derive("authentication");
  parts_ = {derive("encryption"), mac.substr(0, 16), mac.substr(16)};
}

std::string RepositoryKey::derive(std::string_view purpose) const {
  return pki::hmac_sha256(secret_, join({"coracle restic ", purpose}));
}

std::string RepositoryKey::folder_name() const {
  return join({kRepositoryPrefix, repository_id().short_text()});
}

Id RepositoryKey::repository_id() const {
  return Id::from_raw(derive("repository"));
}

std::string RepositoryKey::key_file(Wall now, port::Random& random) const {
  const std::string salt = random_bytes(random, kSaltBytes);
  const std::string stretched = pki::scrypt(hex(secret_), salt, kScryptCost);
  const RepositoryKey of_password(
      Parts{stretched.substr(0, 32), stretched.substr(32, 16), stretched.substr(48)});
  const std::string master =
      join({R"({"mac":{"k":")", base64(parts_.mac_k), R"(","r":")", base64(parts_.mac_r),
            R"("},"encrypt":")", base64(parts_.encryption), R"("})"});
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("created", rfc3339(now));
  out.member("username", "root");
  out.member("hostname", "coracle");
  out.member("kdf", "scrypt");
  out.member("N", kScryptCost);
  out.member("r", 1);
  out.member("p", 1);
  out.member("salt", base64(salt));
  out.member("data", base64(of_password.encrypt(master, random)));
  out.end_object();
  return text;
}

bool RepositoryKey::is_own_key_file(std::string_view text) {
  return text.find(join({R"("N":)", std::to_string(kScryptCost), R"(,"r":1,)"})) !=
         std::string_view::npos;
}

// The first block of a counter mode's key stream is the encrypted counter.
std::string RepositoryKey::poly1305_key(std::string_view nonce) const {
  std::string mask(pki::kAesBlockBytes, '\0');
  pki::AesCtr(parts_.mac_k, nonce).apply(mask);
  return parts_.mac_r + mask;
}

Result<> RepositoryKey::encrypt(const node::ScratchFile& plain,
                                port::Random& random,
                                node::ScratchFile& out) const {
  std::string piece = random_bytes(random, kNonceBytes);
  pki::AesCtr cipher(parts_.encryption, piece);
  pki::Poly1305 mac(poly1305_key(piece));
  TRY(out.append(piece));
  for (uint64_t offset = 0; offset < plain.size(); offset += piece.size()) {
    piece.resize(static_cast<size_t>(std::min(kPieceBytes, plain.size() - offset)));
    TRY(plain.read_at(offset, piece.data(), piece.size()));
    cipher.apply(piece);
    mac.add(piece);
    TRY(out.append(piece));
  }
  const pki::Poly1305::Tag tag = mac.finish();
  return out.append({tag.data(), tag.size()});
}

std::string RepositoryKey::encrypt(std::string_view plain, port::Random& random) const {
  node::ScratchFile in;
  node::ScratchFile out;
  ASSERT(in.append(plain) && encrypt(in, random, out));  // Both are in memory.
  return out.read_text(0, static_cast<size_t>(out.size())).value();
}

Result<> RepositoryKey::authenticate(const node::ScratchFile& file, port::Extent cipher) const {
  if (cipher.size < kCipherOverheadBytes || cipher.offset + cipher.size > file.size())
    return fail(Code::kCorrupt, "it is truncated");
  const uint64_t tag_offset = cipher.offset + cipher.size - sizeof(pki::Poly1305::Tag);
  pki::Poly1305 mac(poly1305_key(TRY(file.read_text(cipher.offset, kNonceBytes))));
  TRY(file.for_each_piece(cipher.offset + kNonceBytes, tag_offset,
                          [&](std::string_view piece) -> Result<> {
                            mac.add(piece);
                            return {};
                          }));
  const pki::Poly1305::Tag tag = mac.finish();
  if (pki::equal_in_constant_time({tag.data(), tag.size()},
                                  TRY(file.read_text(tag_offset, tag.size()))))
    return {};
  return fail(Code::kCorrupt, "its checksum is wrong");
}

Result<size_t> DecryptedSource::read(char* out, size_t bytes) {
  if (!cipher_) {
    cipher_.emplace(key_.parts_.encryption, TRY(file_.read_text(offset_, kNonceBytes)));
    offset_ += kNonceBytes;
  }
  const auto count = static_cast<size_t>(std::min<uint64_t>(bytes, end_ - offset_));
  TRY(file_.read_at(offset_, out, count));
  cipher_->apply({out, count});
  offset_ += count;
  return count;
}

}  // namespace coracle::backup
