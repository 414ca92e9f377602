// SPDX-License-Identifier: GPL-2.0-or-later
#include "manifests/api/manifest_file.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/text_lines.h"
#include "json/tree.h"
#include "json/utf8.h"
#include "json/yaml_stream.h"

namespace coracle::api {

namespace {

constexpr size_t kManifestBytesMax = 32 * 1024 * 1024;
constexpr int kManifestDepthMax = 3;  // of subdirectories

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

Result<> add_document(json::Node root,
                      const json::ParseNotes& notes,
                      size_t line,
                      std::vector<ManifestObject>& objects) {
  // As with kubectl the last of two keys counts, unless that would lose a whole object.
  for (const std::string& field : notes.duplicates) {
    if (field == "kind" || field == "metadata")
      return error_at(
          line, join({"duplicate field \"", field, "\"; objects are separated by a line \"---\""}));
  }
  return add_object(root, line, objects);
}

Result<std::vector<ManifestObject>> parse_documents(std::string_view bytes) {
  std::vector<ManifestObject> objects;
  json::Tree tree;
  json::YamlStream stream(bytes);
  for (;;) {
    json::ParseNotes notes;
    const Result<bool> has_document = stream.next(tree, &notes);
    if (!has_document) return error_at(stream.line(), has_document.error().message);
    if (!*has_document) break;
    TRY(add_document(tree.root(), notes, stream.line(), objects));
  }
  const std::map<size_t, std::string> namespaces = stream.comments(kNamespaceComment);
  for (ManifestObject& object : objects) {
    const auto later = namespaces.lower_bound(object.line);
    if (object.ns.empty() && later != namespaces.begin()) object.ns = std::prev(later)->second;
  }
  return objects;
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
  if (is_blank_file(bytes)) return error_at(1, "the file is empty");
  json::Tree tree;
  json::ParseNotes notes;
  // Not all JSON is YAML 1.1: it may have surrogate pairs as escapes.
  if (const Result<std::string_view> text = json::utf8_text(bytes);
      text && tree.parse(*text, &notes)) {
    std::vector<ManifestObject> objects;
    TRY(add_document(tree.root(), notes, 1, objects));
    return objects;
  }
  Result<std::vector<ManifestObject>> parsed = parse_documents(bytes);
  // Files that were concatenated have a mark each, and libyaml takes a later one for indentation.
  const size_t mark = parsed ? std::string_view::npos : bytes.find("\n\uFEFF");
  if (mark == std::string_view::npos) return parsed;
  return error_at(static_cast<size_t>(std::ranges::count(bytes.substr(0, mark), '\n')) + 2,
                  "a byte order mark within the file; remove it");
}

Result<std::vector<ManifestObject>> read_manifest(port::Disk& disk, const std::string& path) {
  // Opening a FIFO would block.
  if (TRY(disk.stat(path)).type != port::FileType::kFile)
    return fail(Code::kBadRequest, "it is not a regular file");
  const std::string bytes = TRY(disk.read_file(path, kManifestBytesMax));
  return parse_manifest(bytes);
}

}  // namespace coracle::api
