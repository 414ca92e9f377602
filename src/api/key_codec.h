// SPDX-License-Identifier: GPL-2.0-or-later
// Writes keys as short byte strings for a PackedSet: by namespace, then kind, then name.
#pragma once

#include <string>
#include <string_view>

#include "api/client.h"

namespace coracle::api {

// No encoded key is a prefix of another, so a value can follow it. The numbers of kinds are valid
// in this process only. Only the event loop may call these.
void encode_key(std::string& out, const Kind* kind, std::string_view ns, std::string_view name);
inline void encode_key(std::string& out, const Key& key) {
  encode_key(out, key.kind, key.ns, key.name);
}
Key decode_key(std::string_view bytes);  // It ignores what follows the key.

// Big-endian, so that the bytes sort as the numbers do.
void encode_number(std::string& out, uint64_t number, size_t bytes = 8);
uint64_t decode_number(std::string_view bytes);

}  // namespace coracle::api
