// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/tree.h"

#include "json/tree.h"
#include "json/utf8.h"

namespace coracle::backup {
namespace {

using node::TarType;

struct NodeType {
  TarType type;
  std::string_view name;
  uint32_t go_mode;  // the bits of Go's fs.FileMode
};
constexpr NodeType kNodeTypes[] = {
    {TarType::kFile, "file", 0},
    {TarType::kDirectory, "dir", 1U << 31},
    {TarType::kSymlink, "symlink", 1U << 27},
    {TarType::kBlockDevice, "dev", 1U << 26},
    {TarType::kCharacterDevice, "chardev", 1U << 26 | 1U << 21},
    {TarType::kFifo, "fifo", 1U << 25},
};
// Set-user-ID, set-group-ID and sticky, in Unix and in Go.
constexpr std::pair<uint32_t, uint32_t> kSpecialBits[] = {
    {04000, 1U << 23}, {02000, 1U << 22}, {01000, 1U << 20}};
constexpr size_t kContentMemoryBytes = 256 * 1024;
constexpr size_t kExtentBytes = 16;
constexpr std::string_view kGoEscapeLetters = "\"\\abfnrtv";
constexpr std::string_view kGoEscapeMeanings = "\"\\\a\b\f\n\r\t\v";

Error invalid_tree() {
  return fail(Code::kCorrupt, "it has an invalid entry");
}

// A name is a string literal of Go without its quotes, so that it can hold any bytes.
std::string go_quoted(std::string_view name) {
  const bool is_text = json::is_utf8(name);
  std::string quoted;
  for (const char& c : name) {
    const auto byte = static_cast<uint8_t>(c);
    if (const size_t known = kGoEscapeMeanings.find(c); known != std::string_view::npos)
      quoted.append("\\").push_back(kGoEscapeLetters[known]);
    else if (byte < ' ' || byte == 0x7f || (byte > '~' && !is_text))
      quoted.append("\\x").append(hex({&c, 1}));
    else
      quoted += c;
  }
  return quoted;
}

Result<std::string> go_unquoted(std::string_view quoted) {
  std::string name;
  for (size_t at = 0; (at = quoted.find('\\')) != std::string_view::npos;) {
    name += quoted.substr(0, at);
    if (at + 1 == quoted.size()) return invalid_tree();
    const char letter = quoted[at + 1];
    const size_t digits = letter == 'x' ? 2 : letter == 'u' ? 4 : letter == 'U' ? 8 : 0;
    const std::string number = from_hex(quoted.substr(at + 2, digits)).value_or("");
    uint32_t code = 0;
    for (const char byte : number)
      code = code << 8 | static_cast<uint8_t>(byte);
    const size_t known = kGoEscapeLetters.find(letter);
    if (number.size() * 2 != digits || code > 0x10ffff ||
        (digits == 0 && known == std::string_view::npos))
      return invalid_tree();
    char bytes[4];
    if (digits > 2)
      name.append(bytes, json::utf8_put(bytes, code));
    else
      name += digits == 2 ? number[0] : kGoEscapeMeanings[known];
    quoted.remove_prefix(at + 2 + digits);
  }
  return name.append(quoted);
}

void append_go_string(std::string& text, std::string_view value) {
  size_t at = text.size();
  json::write_string(text, value);
  while ((at = text.find_first_of("<>&", at)) != std::string::npos)
    text.replace(at, 1, "\\u00" + hex({&text[at], 1}));
}

std::string go_time(Wall time) {
  std::string text = rfc3339_nano(time);
  text.erase(text.find_last_not_of("0Z") + 1);
  if (text.ends_with('.')) text.pop_back();
  return text + "Z";
}

void append_number(std::string& text, std::string_view key, uint64_t number) {
  text.append(",\"").append(key).append("\":").append(std::to_string(number));
}

void append_plain(std::string& text, std::string_view key, std::string_view value) {
  text.append(",\"").append(key).append("\":\"").append(value).append("\"");
}

// JSON holds only Unicode, so other bytes are repeated in base64.
void append_bytes(std::string& text, std::string_view key, std::string_view value) {
  text.append("\"").append(key).append("\":");
  append_go_string(text, value);
  if (!json::is_utf8(value)) append_plain(text, join({key, "_raw"}), base64(value));
}

// As makedev(3).
uint64_t device_number(uint64_t major, uint64_t minor) {
  return (major & 0xfffff000) << 32 | (major & 0xfff) << 8 | (minor & 0xffffff00) << 12 |
         (minor & 0xff);
}

void set_device(TreeNode& node, uint64_t number) {
  node.device_major = static_cast<uint32_t>((number >> 32 & 0xfffff000) | (number >> 8 & 0xfff));
  node.device_minor = static_cast<uint32_t>((number >> 12 & 0xffffff00) | (number & 0xff));
}

void set_mode(TreeNode& node, uint64_t go_mode) {
  node.mode = go_mode & 0777;
  for (const auto& [unix_bit, go_bit] : kSpecialBits)
    node.mode |= (go_mode & go_bit) != 0 ? unix_bit : 0;
}

void set_extents(TreeNode& node, std::string_view bytes) {
  node.is_sparse = true;
  for (; bytes.size() >= kExtentBytes; bytes.remove_prefix(kExtentBytes))
    node.extents.push_back({get_u64(bytes.data()), get_u64(bytes.data() + 8)});
}

bool has_ordered_extents(const TreeNode& node) {
  uint64_t end = 0;
  for (const port::Extent& extent : node.extents) {
    if (extent.offset < end || extent.offset > node.size || extent.size > node.size - extent.offset)
      return false;
    end = extent.offset + extent.size;
  }
  return true;
}

}  // namespace

uint64_t TreeNode::data_bytes() const {
  uint64_t bytes = is_sparse ? 0 : size;
  for (const port::Extent& extent : extents)
    bytes += extent.size;
  return bytes;
}

// Inodes and other times are left out where possible, so that equal files give equal trees. The
// text is the one that restic would write, because `restic rewrite` refuses any other.
void append_node_head(std::string& text, const TreeNode& node) {
  const NodeType& type = *std::ranges::find(kNodeTypes, node.type, &NodeType::type);
  uint32_t mode = type.go_mode | (node.mode & 0777);
  for (const auto& [unix_bit, go_bit] : kSpecialBits)
    mode |= (node.mode & unix_bit) != 0 ? go_bit : 0;
  text += R"({"name":)";
  append_go_string(text, go_quoted(node.name));
  append_plain(text, "type", type.name);
  if (mode != 0) append_number(text, "mode", mode);
  const std::string modified = go_time(node.modified);
  for (const char* key : {"mtime", "atime", "ctime"})
    append_plain(text, key, modified);
  append_number(text, "uid", node.uid);
  append_number(text, "gid", node.gid);
  const bool is_linked = node.links > 1 && node.type != TarType::kDirectory;
  for (const auto& [key, number] :
       {std::pair("inode", is_linked ? node.inode : 0),
        std::pair("device_id", is_linked ? node.file_system : 0), std::pair("size", node.size),
        std::pair("links", uint64_t{is_linked ? node.links : 0})}) {
    if (number != 0) append_number(text, key, number);
  }
  if (node.type == TarType::kSymlink) append_bytes(text.append(","), "linktarget", node.link);
  for (const auto& attribute : node.attributes) {
    text += &attribute == node.attributes.data() ? R"(,"extended_attributes":[{)" : ",{";
    append_bytes(text, "name", attribute.first);
    append_plain(text, "value", base64(attribute.second));
    text += &attribute == &node.attributes.back() ? "}]" : "}";
  }
  if (const uint64_t device = device_number(node.device_major, node.device_minor);
      device != 0 && (node.type == TarType::kBlockDevice || node.type == TarType::kCharacterDevice))
    append_number(text, "device", device);
  if (node.is_sparse) {
    std::string extents;
    for (const port::Extent& extent : node.extents) {
      put_u64(extents, extent.offset);
      put_u64(extents, extent.size);
    }
    append_plain(text, "coracle_extents", base64(extents));
  }
  text += node.type == TarType::kFile ? R"(,"content":[)" : R"(,"content":null)";
}

void append_node_tail(std::string& text, const TreeNode& node) {
  if (node.type == TarType::kDirectory) append_plain(text, "subtree", node.subtree.text());
  text += node.type == TarType::kFile ? "]}" : "}";
}

void append_node(std::string& text, const TreeNode& node, std::span<const Id> content) {
  append_node_head(text, node);
  for (const Id& id : content)
    text += join({&id == content.data() ? "\"" : ",\"", id.text(), "\""});
  append_node_tail(text, node);
}

std::string tree_with_one_node(const TreeNode& directory) {
  std::string text(kTreeStart);
  append_node(text, directory, {});
  return text.append(kTreeEnd);
}

TreeReader::TreeReader(node::ByteSource& source, const node::ScratchSpace& scratch)
    : json_(source),
      content_(scratch, kContentMemoryBytes) {}

Result<bool> TreeReader::start() {
  if (!TRY(json_.enter('{')) || TRY(json_.read_key()) != "nodes") return invalid_tree();
  return json_.enter('[');
}

Result<> TreeReader::finish() {
  if (TRY(json_.has_next('}'))) return invalid_tree();
  return json_.read_end();
}

Result<bool> TreeReader::next(TreeNode& node) {
  if (!TRY(std::exchange(has_started_, true) ? json_.has_next(']') : start())) {
    TRY(finish());
    return false;
  }
  node = {};
  TRY(content_.truncate(0));
  TRY(json_.read_object([&](std::string_view key) { return read_member(key, node); }));
  const bool is_name = !node.name.empty() && node.name != "." && node.name != ".." &&
                       node.name.find_first_of(std::string_view("/\0", 2)) == std::string::npos;
  if (!is_name || !has_ordered_extents(node) ||
      (node.type == TarType::kDirectory) != bool{node.subtree})
    return invalid_tree();
  return true;
}

Result<> TreeReader::read_attribute(TreeNode& node) {
  constexpr size_t kAttributesMax = 1024;
  if (node.attributes.size() == kAttributesMax) return invalid_tree();
  auto& attribute = node.attributes.emplace_back();
  return json_.read_object([&](std::string_view key) -> Result<> {
    if (key == "name")
      attribute.first = TRY(json_.read_string());
    else if (key == "name_raw" || key == "value")
      (key == "value" ? attribute.second : attribute.first) = TRY(json_.read_base64());
    else
      TRY(json_.skip_value());
    return {};
  });
}

// Types that only restic writes, such as sockets, count as empty files.
Result<> TreeReader::read_member(std::string_view key, TreeNode& node) {
  if (key == "name") {
    node.name = TRY(go_unquoted(TRY(json_.read_string())));
  } else if (key == "type") {
    const NodeType* type = std::ranges::find(kNodeTypes, TRY(json_.read_string()), &NodeType::name);
    if (type != std::end(kNodeTypes)) node.type = type->type;
  } else if (key == "mode") {
    set_mode(node, TRY(json_.read_number()));
  } else if (key == "mtime") {
    node.modified = parse_rfc3339(TRY(json_.read_string())).value_or(Wall());
  } else if (key == "uid" || key == "gid" || key == "links") {
    uint32_t& field = key == "uid" ? node.uid : key == "gid" ? node.gid : node.links;
    field = static_cast<uint32_t>(TRY(json_.read_number()));
  } else if (key == "size" || key == "inode" || key == "device_id") {
    uint64_t& field = key == "size" ? node.size : key == "inode" ? node.inode : node.file_system;
    field = TRY(json_.read_number());
  } else if (key == "content") {
    return json_.read_array(
        [this]() -> Result<> { return content_.append(TRY(json_.read_id()).raw()); });
  } else if (key == "subtree") {
    node.subtree = TRY(json_.read_id());
  } else if (key == "device") {
    set_device(node, TRY(json_.read_number()));
  } else if (key == "linktarget") {
    node.link = TRY(json_.read_string());
  } else if (key == "linktarget_raw") {
    node.link = TRY(json_.read_base64());
  } else if (key == "coracle_extents") {
    set_extents(node, TRY(json_.read_base64()));
  } else if (key == "extended_attributes") {
    return json_.read_array([&] { return read_attribute(node); });
  } else {
    return json_.skip_value();
  }
  return {};
}

}  // namespace coracle::backup
