// SPDX-License-Identifier: GPL-2.0-or-later
#include "manifests/api/manifest_file.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/bytes.h"
#include "json/tree.h"
#include "json/utf8.h"

namespace coracle::api {

namespace {

constexpr size_t kManifestBytesMax = 32 * 1024 * 1024;
constexpr int kManifestDepthMax = 3;  // of subdirectories
constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";

Error error_at(size_t line, std::string_view message) {
  return fail(Code::kBadRequest, join({"line ", std::to_string(line), ": ", message}));
}

constexpr std::string_view kDanglingLink = " is a link whose target does not exist";

// `path` does not exist. That is an error if it, or a directory above it, is a link.
Result<> check_no_dangling_link(port::Disk& disk, std::string path) {
  while (path.size() > 1 && path.ends_with('/'))
    path.pop_back();
  for (size_t slash = 0; (slash = path.rfind('/')) != std::string::npos; path.resize(slash)) {
    const Result<std::vector<std::string>> names = disk.list(path.substr(0, slash + 1));
    if (!names && names.error().code == Code::kNotFound) continue;
    if (!names || std::ranges::count(*names, path.substr(slash + 1)) == 0) break;
    return fail(Code::kNotFound, join({path, kDanglingLink}));
  }
  return {};
}

Result<> add_directory(port::Disk& disk,
                       const std::string& root,
                       const std::string& prefix,
                       ManifestListing& listing) {
  const std::vector<std::string> names = TRY(disk.list(join({root, "/", prefix})));
  for (const std::string& name : names) {
    if (name.starts_with('.') || name.starts_with('#') || name.ends_with('~')) continue;
    const std::string relative = prefix + name;
    const Result<port::FileStat> stat = disk.stat(join({root, "/", relative}));
    const bool is_directory = stat && stat->type == port::FileType::kDirectory;
    const size_t dot = name.rfind('.');
    const bool has_suffix =
        dot != std::string::npos && has_word(".yaml .yml .json", ' ', lower_case(name.substr(dot)));
    if (is_directory && std::ranges::count(prefix, '/') < kManifestDepthMax && name != "lost+found")
      TRY(add_directory(disk, root, relative + "/", listing));
    else if (!stat && !has_suffix)
      listing.unreachable.push_back({relative, stat.error().code == Code::kNotFound
                                                   ? join({"it", kDanglingLink})
                                                   : stat.error().message});
    else
      (has_suffix && !is_directory ? listing.files : listing.skipped).push_back(relative);
  }
  return {};
}

// A surrogate without its partner becomes NUL, which check_characters() reports with its line.
std::string from_utf16(std::string_view bytes) {
  const size_t high = bytes.starts_with("\xFE\xFF") ? 0 : 1;
  const auto unit = [&](size_t at) -> uint32_t {
    if (at + 1 >= bytes.size()) return 0;
    return uint32_t{static_cast<uint8_t>(bytes[at + high])} << 8 |
           static_cast<uint8_t>(bytes[at + 1 - high]);
  };
  std::string text;
  for (size_t at = 2; at < bytes.size(); at += 2) {
    uint32_t code = unit(at);
    if (code >> 10 == 0x36 && unit(at + 2) >> 10 == 0x37) {
      at += 2;
      code = 0x10000 + ((code & 0x3FF) << 10 | (unit(at) & 0x3FF));
    }
    char encoded[4];
    text.append(encoded, json::utf8_put(encoded, code >> 11 == 0x1B ? 0 : code));
  }
  return text;
}

// UTF-8, with "\n" at the end of each line.
std::string normalized(std::string_view bytes) {
  const bool is_utf16 = bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF");
  std::string text = is_utf16 ? from_utf16(bytes) : std::string(bytes);
  size_t kept = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\r' && at + 1 < text.size() && text[at + 1] == '\n') continue;
    text[kept++] = text[at] == '\r' ? '\n' : text[at];
  }
  text.resize(kept);
  return text;
}

// libyaml reports no line for these.
Result<> check_characters(std::string_view line, size_t number) {
  if (!json::is_utf8(line)) return error_at(number, "invalid UTF-8; save the file as UTF-8");
  const auto is_control = [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7F; };
  if (std::ranges::any_of(line, is_control)) return error_at(number, "control character");
  return {};
}

bool is_marker(std::string_view line, std::string_view marker) {
  return line.starts_with(marker) && (line.size() == 3 || line[3] == ' ' || line[3] == '\t');
}

struct Document {
  size_t first_line = 1;
  size_t content_line = 0;  // 0: it has only comments
  std::string text;
};

// The parser counts lines from the beginning of the document.
Error with_file_line(const Error& error, const Document& document) {
  constexpr std::string_view kPrefix = "invalid YAML at line ";
  std::string_view message = error.message;
  if (!message.starts_with(kPrefix)) return error_at(document.content_line, message);
  message.remove_prefix(kPrefix.size());
  const size_t colon = message.find(':');
  const auto line = static_cast<size_t>(parse_unsigned(message.substr(0, colon)).value_or(1));
  return error_at(document.first_line + line - 1, join({"invalid YAML", message.substr(colon)}));
}

Result<> add_object(json::Node object, size_t line, std::vector<ManifestObject>& objects) {
  if (!object.is_object()) return error_at(line, "expected an object with apiVersion and kind");
  const std::string_view kind = object["kind"].string();
  if (kind.ends_with("List") && object["items"] && !object["metadata"]["name"]) {
    if (!object["items"].is_array() && !object["items"].is_null())
      return error_at(line, "items must be a list");
    for (const json::Node item : object["items"])
      TRY(add_object(item, line, objects));
    return {};
  }
  const json::Node metadata = object["metadata"];
  for (const char* field : {"apiVersion", "kind"}) {
    if (object[field].string().empty()) return error_at(line, join({field, " is missing"}));
  }
  if (metadata["name"].string().empty())
    return error_at(line, "metadata.name is missing or is not a string");
  // `kubectl get -o yaml` prints these.
  for (const char* field :
       {"uid", "resourceVersion", "creationTimestamp", "generation", "managedFields", "selfLink"})
    metadata.remove(field);
  objects.push_back({line, std::string(object["apiVersion"].string()), std::string(kind),
                     std::string(metadata["namespace"].string()),
                     std::string(metadata["name"].string()), json::write(object)});
  return {};
}

Result<> add_document(const Document& document, std::vector<ManifestObject>& objects) {
  if (document.content_line == 0) return {};
  json::Tree tree;
  json::ParseNotes notes;
  // Not all JSON is YAML 1.1: it may have surrogate pairs as escapes.
  if (!trim(document.text).starts_with('{') || !tree.parse(document.text, &notes)) {
    notes = {};
    const Result<json::Node> parsed = tree.parse_yaml(document.text, &notes);
    if (!parsed) return with_file_line(parsed.error(), document);
  }
  // As with kubectl the last of two keys counts, unless that would lose a whole object.
  for (const std::string& field : notes.duplicates) {
    if (field == "kind" || field == "metadata")
      return error_at(document.content_line, join({"duplicate field \"", field,
                                                   "\"; objects are separated by a line \"---\""}));
  }
  if (tree.root().is_null()) return {};
  return add_object(tree.root(), document.content_line, objects);
}

}  // namespace

Result<ManifestListing> list_manifests(port::Disk& disk, const std::string& directory) {
  ManifestListing listing;
  const Result<port::FileStat> stat = disk.stat(directory);
  if (!stat && stat.error().code == Code::kNotFound) {
    TRY(check_no_dangling_link(disk, directory));
    return listing;
  }
  if (stat && stat->type != port::FileType::kDirectory)
    return fail(Code::kBadRequest, "it is not a directory");
  TRY(add_directory(disk, directory, {}, listing));
  return listing;
}

Result<std::vector<ManifestObject>> parse_manifest(std::string_view bytes) {
  const std::string text = normalized(bytes);
  if (trim(text).empty() || trim(text) == kUtf8Mark) return error_at(1, "the file is empty");
  std::vector<ManifestObject> objects;
  Document document;
  std::vector<std::pair<size_t, std::string_view>> default_namespaces;  // from that object on
  size_t number = 0;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find('\n', at), text.size());
    std::string_view line = std::string_view(text).substr(at, end - at);
    at = end + 1;
    TRY(check_characters(line, ++number));
    // Files that were concatenated have a byte order mark each.
    if (document.content_line == 0 && line.starts_with(kUtf8Mark)) line.remove_prefix(3);
    if (line.starts_with(kNamespaceComment)) {
      TRY(add_document(std::exchange(document, {number, 0, {}}), objects));
      default_namespaces.emplace_back(objects.size(), trim(line.substr(kNamespaceComment.size())));
    }
    if (document.content_line == 0 && line.starts_with("%YAML")) line = {};
    if (is_marker(line, "---") || is_marker(line, "...")) {
      TRY(add_document(document, objects));
      document = {number, 0, {}};
      line = trim(line.substr(3));
    }
    if (document.content_line == 0 && (trim(line).empty() || trim(line).starts_with('#')))
      line = {};
    else if (document.content_line == 0)
      document.content_line = number;
    document.text += line;
    if (end < text.size()) document.text += '\n';
  }
  TRY(add_document(document, objects));
  for (size_t i = default_namespaces.size(); i-- > 0;) {
    for (ManifestObject& object : std::span(objects).subspan(default_namespaces[i].first)) {
      if (object.ns.empty()) object.ns = default_namespaces[i].second;
    }
  }
  return objects;
}

Result<std::vector<ManifestObject>> read_manifest(port::Disk& disk, const std::string& path) {
  // Opening a FIFO would block.
  if (TRY(disk.stat(path)).type != port::FileType::kFile)
    return fail(Code::kBadRequest, "it is not a regular file");
  const std::string bytes = TRY(disk.read_file(path, kManifestBytesMax));
  return parse_manifest(bytes);
}

}  // namespace coracle::api
