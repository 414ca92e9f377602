// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/tar.h"

#include <algorithm>
#include <array>
#include <optional>

#include "base/bytes.h"

namespace coracle::node {

namespace {

constexpr size_t kBlock = 512;
constexpr size_t kHeaderContentMax = 1024 * 1024;  // of a PAX header or a long name
constexpr size_t kPathBytesMax = 4096;
constexpr std::string_view kXattr = "SCHILY.xattr.";
constexpr std::string_view kSparse = "GNU.sparse.";
constexpr size_t kSparseNumbersMax = 2 * (kTarExtentsMax + 1);

std::string_view text_at(const char* at, size_t bytes) {
  return {at, static_cast<size_t>(std::find(at, at + bytes, '\0') - at)};
}

std::string before_nul(const std::string& text) {
  return text.substr(0, text.find('\0'));
}

// Octal text, or base 256 when the first bit is set (GNU). Negative values are not accepted.
std::optional<uint64_t> number_at(const char* at, size_t bytes) {
  uint64_t value = 0;
  if ((static_cast<uint8_t>(at[0]) & 0x80) != 0) {
    if ((static_cast<uint8_t>(at[0]) & 0x40) != 0) return std::nullopt;
    value = static_cast<uint8_t>(at[0]) & 0x3F;
    for (size_t i = 1; i < bytes; ++i) {
      if (value >> 55 != 0) return std::nullopt;
      value = value << 8 | static_cast<uint8_t>(at[i]);
    }
    return value;
  }
  for (const char c : trim(text_at(at, bytes))) {
    if (c < '0' || c > '7' || value >> 60 != 0) return std::nullopt;
    value = value << 3 | static_cast<uint64_t>(c - '0');
  }
  return value;
}

// Some old writers sum the bytes as signed values.
bool checksum_fits(const char* block) {
  uint64_t sum = 0;
  uint64_t high = 0;
  for (size_t i = 0; i < kBlock; ++i) {
    const bool in_field = i >= 148 && i < 156;
    const uint8_t byte = in_field ? uint8_t{' '} : static_cast<uint8_t>(block[i]);
    sum += byte;
    high += byte >> 7;
  }
  const std::optional<uint64_t> stored = number_at(block + 148, 8);
  return stored == sum || stored == sum - 256 * high;
}

Error malformed_sparse_map() {
  return fail(Code::kCorrupt, "malformed sparse map in tar");
}

std::optional<TarType> type_of(char flag) {
  switch (flag) {
    case '0':
    case '\0':
    case '7':
    case 'S':
      return TarType::kFile;
    case '1':
      return TarType::kHardLink;
    case '2':
      return TarType::kSymlink;
    case '3':
      return TarType::kCharacterDevice;
    case '4':
      return TarType::kBlockDevice;
    case '5':
    case 'D':
      return TarType::kDirectory;
    case '6':
      return TarType::kFifo;
    default:
      return std::nullopt;
  }
}

// Wall counts nanoseconds in 64 bits, which reach from 1678 to 2262.
Wall clamped_time(int64_t seconds, int64_t nanos = 0) {
  constexpr int64_t kSecondsMax = INT64_MAX / 1'000'000'000 - 1;
  return Wall{std::clamp(seconds, -kSecondsMax, kSecondsMax) * 1'000'000'000 + nanos};
}

// GNU tar writes a time before 1970 in base 256, as a two's complement.
Wall time_at(const char* field) {
  if (static_cast<uint8_t>(field[0]) != 0xFF)
    return clamped_time(static_cast<int64_t>(number_at(field, 12).value_or(0)));
  uint64_t value = 0;
  for (size_t i = 4; i < 12; ++i)
    value = value << 8 | static_cast<uint8_t>(field[i]);
  return clamped_time(static_cast<int64_t>(value));
}

// "1700000000.25", "-0.5"
std::optional<Wall> parse_seconds(std::string_view text) {
  const size_t dot = std::min(text.find('.'), text.size());
  const auto whole = parse_signed(text.substr(0, dot));
  if (!whole) return std::nullopt;
  int64_t nanos = 0;
  int64_t unit = 100'000'000;
  for (const char c : text.substr(std::min(dot + 1, text.size()))) {
    if (c < '0' || c > '9') return std::nullopt;
    nanos += (c - '0') * unit;
    unit /= 10;
  }
  return clamped_time(*whole, text.starts_with('-') ? -nanos : nanos);
}

// In an incremental archive of GNU tar, a directory lists its entries. Each has a letter before it
// and a NUL behind it. `is_at_letter` carries the position from one piece of the list to the next.
bool lists_omitted_file(std::string_view piece, bool& is_at_letter) {
  bool found = false;
  for (const char c : piece) {
    found = found || (is_at_letter && c == 'N');
    is_at_letter = c == '\0';
  }
  return found;
}

}  // namespace

bool begins_like_tar(std::string_view bytes) {
  return bytes.size() >= kBlock && checksum_fits(bytes.data());
}

// What headers before the real one said about it.
struct TarReader::Extra {
  std::optional<std::string> name;
  std::optional<std::string> link;
  std::optional<uint64_t> size;
  std::optional<uint64_t> uid;
  std::optional<uint64_t> gid;
  std::optional<Wall> modified;
  std::vector<std::pair<std::string, std::string>> attributes;
  std::optional<std::string> sparse_name;
  std::optional<uint64_t> sparse_size;
  std::vector<uint64_t> sparse_map;  // offset and size of each extent
  bool sparse_map_follows = false;   // at the start of the content (format 1.0)
  bool has_more_attributes = false;
  bool has_text_acl = false;
  bool omits_files = false;

  Result<> take(std::string_view key, std::string_view value);
  Result<> take_sparse(std::string_view key, std::string_view value);
  Result<> add_to_sparse_map(std::optional<uint64_t> number);
};

Result<> TarReader::Extra::add_to_sparse_map(std::optional<uint64_t> number) {
  if (!number || *number > kTarFileBytesMax || sparse_map.size() >= kSparseNumbersMax)
    return malformed_sparse_map();
  sparse_map.push_back(*number);
  return {};
}

Result<> TarReader::Extra::take_sparse(std::string_view key, std::string_view value) {
  if (key == "name") sparse_name = std::string(value);
  if (key == "size" || key == "realsize") sparse_size = parse_unsigned(value);
  if (key == "major") sparse_map_follows = value == "1";
  if (key != "offset" && key != "numbytes" && key != "map") return {};
  for (const std::string_view number : split(value, ','))
    TRY(add_to_sparse_map(parse_unsigned(number)));
  return {};
}

Result<> TarReader::Extra::take(std::string_view key, std::string_view value) {
  if (value.empty() && !key.starts_with(kXattr)) return {};  // The header's own value stays.
  if (key == "path") name = std::string(value);
  if (key == "linkpath") link = std::string(value);
  if (key == "size") size = parse_unsigned(value);
  if (key == "uid") uid = parse_unsigned(value);
  if (key == "gid") gid = parse_unsigned(value);
  if (key == "mtime") modified = parse_seconds(value);
  if (bool is_at_letter = true; key == "GNU.dumpdir")
    omits_files = lists_omitted_file(value, is_at_letter);
  if (key.starts_with(kSparse)) return take_sparse(key.substr(kSparse.size()), value);
  if (key == "SCHILY.acl.default" ||
      (key == "SCHILY.acl.access" && value.find("mask:") != std::string_view::npos))
    has_text_acl = true;
  if (!key.starts_with(kXattr)) return {};
  has_more_attributes = attributes.size() == kTarAttributesMax;
  if (!has_more_attributes) attributes.emplace_back(key.substr(kXattr.size()), value);
  return {};
}

Result<bool> TarReader::next(TarEntry& entry) {
  Extra extra;
  while (true) {
    TRY(skip_content());
    char flag = 0;
    if (!TRY(header(entry, flag, extra))) return false;
    if (flag == 'x') {
      TRY(pax(extra, entry.size));
    } else if (flag == 'g' || flag == 'V') {
      continue;  // global headers carry comments only, and volume labels describe no file
    } else if (flag == 'L') {
      extra.name = before_nul(TRY(small_content(entry.size)));
    } else if (flag == 'K') {
      extra.link = before_nul(TRY(small_content(entry.size)));
    } else {
      const auto type = type_of(flag);
      if (!type) return fail(Code::kBadRequest, join({"tar entry of unknown type: ", entry.name}));
      entry.type = *type;
      if (flag == 'D') extra.omits_files = TRY(read_directory_list(entry.size));
      break;
    }
  }
  if (extra.name) entry.name = std::move(*extra.name);
  if (extra.sparse_name) entry.name = std::move(*extra.sparse_name);
  if (entry.type == TarType::kFile && entry.name.ends_with('/')) entry.type = TarType::kDirectory;
  if (extra.link) entry.link = std::move(*extra.link);
  if (extra.size) entry.size = *extra.size;
  if (extra.uid) entry.uid = static_cast<uint32_t>(*extra.uid);
  if (extra.gid) entry.gid = static_cast<uint32_t>(*extra.gid);
  if (extra.modified) entry.modified = *extra.modified;
  entry.attributes = std::move(extra.attributes);
  entry.has_more_attributes = extra.has_more_attributes;
  entry.has_text_acl = extra.has_text_acl;
  entry.omits_files = extra.omits_files;
  if (entry.type != TarType::kFile) entry.size = 0;
  if (entry.size > kTarFileBytesMax || entry.name.size() > kPathBytesMax ||
      entry.link.size() > kPathBytesMax)
    return fail(Code::kCorrupt, "tar entry out of bounds");
  content_left_ = entry.size;
  padding_left_ = (kBlock - entry.size % kBlock) % kBlock;
  TRY(set_extents(entry, extra));
  entry.offset = at_;
  return true;
}

Result<bool> TarReader::read_directory_list(uint64_t size) {
  content_left_ = size;
  padding_left_ = (kBlock - size % kBlock) % kBlock;
  bool omits_files = false;
  std::array<char, kBlock> piece;
  for (bool is_at_letter = true; content_left_ > 0;) {
    const size_t got = TRY(read(piece.data(), piece.size()));
    omits_files = lists_omitted_file({piece.data(), got}, is_at_letter) || omits_files;
  }
  TRY(skip_content());
  return omits_files;
}

Result<> TarReader::set_extents(TarEntry& entry, Extra& extra) {
  entry.extents.clear();
  if (entry.type != TarType::kFile) return {};
  if (!extra.sparse_size) {
    entry.extents.push_back({0, entry.size});
    return {};
  }
  if (extra.sparse_map_follows) TRY(read_pax_sparse_map(extra));
  entry.size = *extra.sparse_size;
  uint64_t end = 0;
  uint64_t stored = 0;
  for (size_t i = 0; i + 1 < extra.sparse_map.size(); i += 2) {
    const TarExtent extent{extra.sparse_map[i], extra.sparse_map[i + 1]};
    if (extent.offset < end) return malformed_sparse_map();
    end = extent.offset + extent.size;
    stored += extent.size;
    entry.extents.push_back(extent);
  }
  if (entry.size > kTarFileBytesMax || end > entry.size || stored != content_left_)
    return malformed_sparse_map();
  return {};
}

// Decimal numbers, one on each line: the count of extents, then their offsets and sizes.
Result<> TarReader::read_pax_sparse_map(Extra& extra) {
  extra.sparse_map.clear();
  const auto complete = [&map = extra.sparse_map] {
    return !map.empty() && map.size() - 1 == 2 * map.front();
  };
  std::string line;
  while (!complete()) {
    std::array<char, kBlock> block;
    if (content_left_ < kBlock) return malformed_sparse_map();
    TRY(read_all(from_, block.data(), kBlock));
    at_ += kBlock;
    content_left_ -= kBlock;
    for (size_t i = 0; i < kBlock && !complete(); ++i) {
      if (block[i] != '\n')
        line += block[i];
      else
        TRY(extra.add_to_sparse_map(parse_unsigned(std::exchange(line, {}))));
    }
    if (line.size() > kBlock) return malformed_sparse_map();
  }
  extra.sparse_map.erase(extra.sparse_map.begin());
  return {};
}

// Four extents are in the header, and 21 in each of the blocks that extend it.
Result<> TarReader::read_gnu_sparse_map(const char* block, Extra& extra) {
  constexpr size_t kExtentBytes = 24;
  extra.sparse_size = number_at(block + 483, 12);
  if (!extra.sparse_size) return malformed_sparse_map();
  std::array<char, kBlock> extension;
  const char* at = block + 386;
  for (size_t count = 4;; count = 21) {
    for (size_t i = 0; i < count && at[i * kExtentBytes] != '\0'; ++i) {
      TRY(extra.add_to_sparse_map(number_at(at + i * kExtentBytes, 12)));
      TRY(extra.add_to_sparse_map(number_at(at + i * kExtentBytes + 12, 12)));
    }
    if (at[count * kExtentBytes] == '\0') return {};
    TRY(read_all(from_, extension.data(), kBlock));
    at_ += kBlock;
    at = extension.data();
  }
}

Result<bool> TarReader::header(TarEntry& entry, char& flag, Extra& extra) {
  std::array<char, kBlock> block;
  const size_t got = TRY(from_.read(block.data(), kBlock));
  if (got == 0) return false;  // some writers leave out the two closing blocks
  TRY(read_all(from_, block.data() + got, kBlock - got));
  at_ += kBlock;
  if (std::ranges::all_of(block, [](char c) { return c == 0; })) return false;
  const char* at = block.data();
  if (!checksum_fits(at)) return fail(Code::kCorrupt, "tar header with a wrong checksum");
  const auto mode = number_at(at + 100, 8);
  const auto uid = number_at(at + 108, 8);
  const auto gid = number_at(at + 116, 8);
  const auto size = number_at(at + 124, 12);
  if (!mode || !size) return fail(Code::kCorrupt, "tar header with malformed numbers");
  const bool is_ustar = std::string_view(at + 257, 5) == "ustar";
  const std::string_view prefix = is_ustar && at[262] == '\0' ? text_at(at + 345, 155) : "";
  entry.name =
      prefix.empty() ? std::string(text_at(at, 100)) : join({prefix, "/", text_at(at, 100)});
  entry.link = text_at(at + 157, 100);
  entry.mode = static_cast<uint32_t>(*mode) & 07777;
  entry.uid = static_cast<uint32_t>(uid.value_or(0));
  entry.gid = static_cast<uint32_t>(gid.value_or(0));
  entry.size = *size;
  entry.modified = time_at(at + 136);
  entry.device_major = static_cast<uint32_t>(number_at(at + 329, 8).value_or(0));
  entry.device_minor = static_cast<uint32_t>(number_at(at + 337, 8).value_or(0));
  flag = at[156];
  if (flag == 'S') TRY(read_gnu_sparse_map(at, extra));
  const bool is_meta = flag == 'x' || flag == 'g' || flag == 'L' || flag == 'K';
  if (is_meta && entry.size > kHeaderContentMax)
    return fail(Code::kCorrupt, "tar header too large");
  if (flag == 'g') {
    content_left_ = entry.size;
    padding_left_ = (kBlock - entry.size % kBlock) % kBlock;
  }
  return true;
}

Result<std::string> TarReader::small_content(uint64_t size) {
  ASSERT(size <= kHeaderContentMax);
  std::string content(static_cast<size_t>(size), '\0');
  content_left_ = size;
  padding_left_ = (kBlock - size % kBlock) % kBlock;
  size_t have = 0;
  while (have < content.size()) {
    const size_t got = TRY(read(content.data() + have, content.size() - have));
    if (got == 0) return fail(Code::kCorrupt, "unexpected end of archive");
    have += got;
  }
  return content;
}

// Records of the form "<length> <key>=<value>\n".
Result<> TarReader::pax(Extra& extra, uint64_t size) {
  const std::string content = TRY(small_content(size));
  std::string_view rest = content;
  while (!rest.empty()) {
    const size_t space = rest.find(' ');
    if (space == std::string_view::npos) break;
    const uint64_t told = parse_unsigned(rest.substr(0, space)).value_or(0);
    if (told <= space + 1 || told > rest.size())
      return fail(Code::kCorrupt, "malformed PAX header");
    const size_t length = static_cast<size_t>(told);
    if (rest[length - 1] != '\n') return fail(Code::kCorrupt, "malformed PAX header");
    const std::string_view record = rest.substr(space + 1, length - space - 2);
    const size_t equal = record.find('=');
    if (equal == std::string_view::npos) return fail(Code::kCorrupt, "malformed PAX header");
    TRY(extra.take(record.substr(0, equal), record.substr(equal + 1)));
    rest.remove_prefix(length);
  }
  return {};
}

Result<size_t> TarReader::read(char* out, size_t bytes) {
  const size_t want = static_cast<size_t>(std::min<uint64_t>(bytes, content_left_));
  if (want == 0) return size_t{0};
  const size_t got = TRY(from_.read(out, want));
  if (got == 0) return fail(Code::kCorrupt, "unexpected end of archive");
  at_ += got;
  content_left_ -= got;
  return got;
}

Result<> TarReader::check_complete() {
  constexpr size_t kRecordBytesMax = size_t{2} << 20;  // tar fills up its last record
  size_t zeros = 0;
  std::array<char, kBlock> block;
  TRY(read_all(from_, block.data(), kBlock));
  for (size_t got = kBlock; got > 0; got = TRY(from_.read(block.data(), kBlock))) {
    if (std::string_view(block.data(), got).find_first_not_of('\0') != std::string_view::npos)
      return fail(Code::kCorrupt, "more data follow the end of the archive");
    zeros += got;
    if (zeros > kRecordBytesMax + kBlock)
      return fail(
          Code::kCorrupt,
          "the archive ends in more than 2 MiB of zeros; it may not have been written completely");
  }
  return {};
}

// The archive may end anywhere in the padding of its last entry: umoci writes none there.
Result<> TarReader::skip_content() {
  TRY(from_.skip(content_left_));
  at_ += std::exchange(content_left_, 0);
  std::array<char, kBlock> padding;
  ASSERT(padding_left_ < kBlock);
  while (padding_left_ > 0) {
    const size_t got = TRY(from_.read(padding.data(), static_cast<size_t>(padding_left_)));
    at_ += got;
    padding_left_ = got == 0 ? 0 : padding_left_ - got;
  }
  return {};
}

}  // namespace coracle::node
