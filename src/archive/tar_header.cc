// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/tar_header.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::nodeapi {
namespace {

constexpr size_t kTarNameBytes = 100;
constexpr uint64_t kNanosPerSecond = 1'000'000'000;

class HeaderBlock {
 public:
  // "<length> <key>=<value>\n", where the length counts its own digits.
  void add_record(std::string_view key, std::string_view value) {
    const size_t rest = key.size() + value.size() + 3;
    size_t length = rest + 1;
    for (size_t limit = 10; length >= limit; limit *= 10)
      ++length;
    records_ += join({std::to_string(length), " ", key, "=", value, "\n"});
  }
  // What does not fit its field becomes the record `key`.
  void set_text(size_t at, std::string_view text, const char* key = nullptr) {
    text.copy(&block_[at], kTarNameBytes);
    if (text.size() > kTarNameBytes && key != nullptr) add_record(key, text);
  }
  void set_number(size_t at, size_t digits, uint64_t value, const char* key = nullptr) {
    if (value >> (3 * digits) != 0 && key != nullptr) add_record(key, std::to_string(value));
    for (; digits > 0; value >>= 3)
      block_[at + --digits] = static_cast<char>('0' + (value & 7));
  }
  std::string finish(char type) {
    if (records_.empty()) return seal(type);
    const std::string own = seal(type);
    block_.replace(0, kTarNameBytes, kTarNameBytes, '\0');
    set_text(0, "./PaxHeader");
    set_number(124, 11, records_.size());
    records_.append(tar_padding(records_.size()), '\0');
    return join({seal('x'), records_, own});
  }

 private:
  const std::string& seal(char type) {
    block_[156] = type;
    set_text(257, "ustar");
    set_text(263, "00");
    set_text(148, "        ");
    uint32_t sum = 0;
    for (const char c : block_)
      sum += static_cast<uint8_t>(c);
    set_number(148, 6, sum);
    block_[154] = '\0';
    return block_;
  }

  std::string block_ = std::string(kTarBlockBytes, '\0');
  std::string records_;
};

// GNU tar takes the size of the file from a last extent that is empty.
std::string sparse_map(const node::TarEntry& entry) {
  std::string map;
  const auto add = [&map](uint64_t number) { map.append(std::to_string(number)).append("\n"); };
  add(entry.extents.size() + 1);
  for (const node::TarExtent& extent : entry.extents) {
    add(extent.offset);
    add(extent.size);
  }
  add(entry.size);
  add(0);
  map.append(tar_padding(map.size()), '\0');
  return map;
}

// The field holds whole seconds from 1970 to 2242. Any other time also gets a record.
void set_modified(HeaderBlock& header, Wall at) {
  constexpr uint64_t kFieldMax = (uint64_t{1} << 33) - 1;
  const bool is_negative = at.ns < 0;
  const uint64_t nanos =
      is_negative ? 0 - static_cast<uint64_t>(at.ns) : static_cast<uint64_t>(at.ns);
  const uint64_t whole = nanos / kNanosPerSecond;
  header.set_number(136, 11, is_negative ? 0 : std::min(whole, kFieldMax));
  std::string fraction;
  if (nanos % kNanosPerSecond != 0)
    fraction = std::to_string(kNanosPerSecond + nanos % kNanosPerSecond).replace(0, 1, ".");
  if (is_negative || whole > kFieldMax || !fraction.empty())
    header.add_record("mtime", join({is_negative ? "-" : "", std::to_string(whole), fraction}));
}

std::string attribute_key(std::string_view name) {
  std::string key = "SCHILY.xattr.";
  for (const char& c : name)
    key += c == '=' ? "%3D" : c == '%' ? "%25" : std::string_view(&c, 1);
  return key;
}

}  // namespace

std::string tar_header(const node::TarEntry& entry) {
  HeaderBlock header;
  const bool has_slash = entry.type == node::TarType::kDirectory && !entry.name.empty();
  const std::string name = join({"./", entry.name, has_slash ? "/" : ""});
  uint64_t stored = 0;
  for (const node::TarExtent& extent : entry.extents)
    stored += extent.size;
  const std::string map = stored < entry.size ? sparse_map(entry) : std::string();
  if (map.empty()) {
    header.set_text(0, name, "path");
  } else {  // A reader without this format must not take the map for the content of the file.
    header.set_text(0, join({"./GNUSparseFile.0/", name.substr(name.rfind('/') + 1)}));
    header.add_record("GNU.sparse.major", "1");
    header.add_record("GNU.sparse.minor", "0");
    header.add_record("GNU.sparse.name", name);
    header.add_record("GNU.sparse.realsize", std::to_string(entry.size));
  }
  header.set_number(100, 7, entry.mode);
  header.set_number(108, 7, entry.uid, "uid");
  header.set_number(116, 7, entry.gid, "gid");
  header.set_number(124, 11, map.size() + stored, "size");
  set_modified(header, entry.modified);
  header.set_text(157, join({entry.type == node::TarType::kHardLink ? "./" : "", entry.link}),
                  "linkpath");
  header.set_number(329, 7, entry.device_major);
  header.set_number(337, 7, entry.device_minor);
  for (const auto& [attribute, value] : entry.attributes)
    header.add_record(attribute_key(attribute), value);
  static_assert(static_cast<int>(node::TarType::kFifo) == 6, "the types are in the order of tar");
  return header.finish(static_cast<char>('0' + static_cast<int>(entry.type))) + map;
}

}  // namespace coracle::nodeapi
