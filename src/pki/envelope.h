// SPDX-License-Identifier: GPL-2.0-or-later
// Encryption to a public key (ECIES): ephemeral ECDH on P-256, SHA-256, then AES-256-GCM.
// The sender is not authenticated.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "port/random.h"

namespace coracle::pki {

// Returns printable text.
Result<std::string> encrypt_to(std::string_view public_key,
                               std::string_view plain,
                               port::Random& random);
// kCorrupt: the envelope is for another key, or was altered.
Result<std::string> decrypt_with(std::string_view key_pem,
                                 std::string_view envelope,
                                 port::Random& random);

}  // namespace coracle::pki
