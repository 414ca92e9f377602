// SPDX-License-Identifier: GPL-2.0-or-later
// The keys that all servers share, and their files in <data-dir>/pki.
//
// ca.*, peer-ca.* and service-account.key always hold the set that signs. During a rotation
// rotation.json holds both sets and overrides those files, so that each step is one atomic write.
// ca-chain.json holds the cross certificates of earlier rotations.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/result.h"
#include "cluster/key_storage.h"
#include "json/tree.h"
#include "pki/certificate.h"

namespace coracle::cluster {

struct KeySet {
  pki::KeyAndCertificate ca;
  pki::KeyAndCertificate peer_ca;
  std::string service_account_key;
};

struct RotationKeys {
  KeySet from;
  KeySet to;
  std::string chain;      // the new CA signed by the old one, then the earlier cross certificates
  bool switched = false;  // `to` signs on this server

  std::string text() const;
};

// What may be created where the directory lacks it.
enum class Creation : uint8_t { kNothing, kMissing, kMissingOrDamaged };

struct SharedKeys {
  KeySet current;
  std::string chain;  // sent behind a certificate, it satisfies clients that know an earlier CA
  std::optional<RotationKeys> rotation;
};

// A file that is damaged or missing is named with its remedy.
Result<SharedKeys> load_shared_keys(const std::string& directory,
                                    Creation creation,
                                    KeyStorage storage,
                                    port::Random& random,
                                    Wall now);
// The same checks for the contents of pki/ by file name, as a backup holds them.
Result<> check_key_files(const std::map<std::string, std::string>& files, port::Random& random);
Result<> save_pair(KeyStorage storage, const std::string& path, const pki::KeyAndCertificate& pair);
// Replaces all files, as on a server that joins.
Result<> save_shared_keys(const std::string& directory, const SharedKeys& keys, KeyStorage storage);

Result<RotationKeys> make_rotation_keys(const SharedKeys& present, port::Random& random, Wall now);
Result<RotationKeys> parse_rotation_keys(std::string_view text, std::string_view path);
Result<> save_rotation_keys(const std::string& directory,
                            const RotationKeys& keys,
                            KeyStorage storage);

// The pins (pki/join_token.h) of the CAs in a bundle, in order and separated by commas.
std::string bundle_pins(std::string_view bundle);

}  // namespace coracle::cluster
