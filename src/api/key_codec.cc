// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/key_codec.h"

#include <algorithm>
#include <iterator>
#include <vector>

namespace coracle::api {
namespace {

constexpr size_t kKindBytes = 2;

// Kinds live as long as the process, custom ones too.
constinit std::vector<const Kind*> numbered_kinds;

uint64_t number_of(const Kind* kind) {
  // Built-in kinds have the same order on every run.
  if (numbered_kinds.empty())
    std::ranges::remove_copy_if(all_kinds(), std::back_inserter(numbered_kinds),
                                [](const Kind* each) { return each->is_custom; });
  auto found = std::ranges::find(numbered_kinds, kind);
  if (found == numbered_kinds.end()) found = numbered_kinds.insert(found, kind);
  return static_cast<uint64_t>(found - numbered_kinds.begin());
}

}  // namespace

void encode_key(std::string& out, const Kind* kind, std::string_view ns, std::string_view name) {
  out.append(ns).push_back('\0');
  encode_number(out, number_of(kind), kKindBytes);
  out.append(name).push_back('\0');
}

Key decode_key(std::string_view bytes) {
  const std::string_view ns = bytes.substr(0, bytes.find('\0'));
  const uint64_t kind = decode_number(bytes.substr(ns.size() + 1, kKindBytes));
  const std::string_view rest = bytes.substr(ns.size() + 1 + kKindBytes);
  return {numbered_kinds[static_cast<size_t>(kind)], std::string(ns),
          std::string(rest.substr(0, rest.find('\0')))};
}

void encode_number(std::string& out, uint64_t number, size_t bytes) {
  while (bytes-- > 0)
    out += static_cast<char>(number >> (8 * bytes));
}

uint64_t decode_number(std::string_view bytes) {
  uint64_t number = 0;
  for (const char byte : bytes)
    number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

}  // namespace coracle::api
