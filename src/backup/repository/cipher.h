// SPDX-License-Identifier: GPL-2.0-or-later
// restic's encryption: a nonce, the data in AES-256-CTR, and a Poly1305-AES tag of that ciphertext.
#pragma once

#include "archive/scratch_file.h"
#include "backup/repository/id.h"
#include "pki/stream_cipher.h"
#include "port/random.h"

namespace coracle::backup {

inline constexpr std::string_view kRepositoryPrefix = "restic-";
inline constexpr size_t kNonceBytes = 16;
inline constexpr size_t kCipherOverheadBytes = 32;

// The master key of a repository is derived from one key of secrets.key, whose hexadecimal text is
// the repository's password. So two servers, or two attempts, always create the same repository,
// and a damaged key file locks only restic out.
class RepositoryKey {
 public:
  explicit RepositoryKey(std::string_view secrets_key);  // 32 bytes

  // The prefix, and eight digits that tell the keys apart.
  std::string folder_name() const;
  Id repository_id() const;
  std::string key_file(Wall now, port::Random& random) const;
  static bool is_own_key_file(std::string_view text);  // and not one of `restic key add`

  Result<> encrypt(const node::ScratchFile& plain,
                   port::Random& random,
                   node::ScratchFile& out) const;  // appends
  std::string encrypt(std::string_view plain, port::Random& random) const;
  Result<> authenticate(const node::ScratchFile& file, port::Extent cipher) const;  // kCorrupt

 private:
  friend class DecryptedSource;
  struct Parts {
    std::string encryption;
    std::string mac_k;
    std::string mac_r;
  };

  explicit RepositoryKey(Parts parts) : parts_(std::move(parts)) {}
  std::string derive(std::string_view purpose) const;
  std::string poly1305_key(std::string_view nonce) const;

  std::string secret_;
  Parts parts_;
};

// The plaintext of a ciphertext that was authenticated.
class DecryptedSource final : public node::ByteSource {
 public:
  DecryptedSource(const RepositoryKey& key, const node::ScratchFile& file, port::Extent cipher)
      : key_(key),
        file_(file),
        offset_(cipher.offset),
        end_(cipher.offset + cipher.size - (kCipherOverheadBytes - kNonceBytes)) {}

  Result<size_t> read(char* out, size_t bytes) override;

 private:
  const RepositoryKey& key_;
  const node::ScratchFile& file_;
  uint64_t offset_;
  const uint64_t end_;
  std::optional<pki::AesCtr> cipher_;
};

}  // namespace coracle::backup
