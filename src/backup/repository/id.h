// SPDX-License-Identifier: GPL-2.0-or-later
// The SHA-256 that names a blob or a file of a repository.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "pki/digest.h"

namespace coracle::backup {

struct Id {
  std::array<char, 32> bytes = {};

  static Id from_raw(std::string_view raw) {
    Id id;
    raw.copy(id.bytes.data(), id.bytes.size());
    return id;
  }
  static Id of(std::string_view content) { return from_raw(pki::sha256(content)); }
  static std::optional<Id> parse(std::string_view text) {
    const std::optional<std::string> raw = from_hex(text);
    return raw && raw->size() == sizeof bytes ? std::optional(from_raw(*raw)) : std::nullopt;
  }

  std::string_view raw() const { return {bytes.data(), bytes.size()}; }
  std::string text() const { return hex(raw()); }
  std::string short_text() const { return hex(raw().substr(0, 4)); }  // as restic shows it
  explicit operator bool() const { return *this != Id(); }
  friend bool operator==(const Id& a, const Id& b) { return a.raw() == b.raw(); }
  friend bool operator<(const Id& a, const Id& b) { return a.raw() < b.raw(); }
};

enum class BlobType : uint8_t { kData, kTree };  // the numbers of a pack's header

}  // namespace coracle::backup
