// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/env_file.h"

#include <algorithm>

#include "base/bytes.h"
#include "json/utf8.h"
#include "storage/node/volumes/volumes.h"

namespace coracle::node {
namespace {

constexpr size_t kEnvFileBytesMax = 1024 * 1024;

// A container controls the volume: links must not leave it, and only a regular file is read.
Result<std::string> read_env_file(const VolumeContext& context, json::Node selector) {
  const std::unique_ptr<port::Tree> tree =
      TRY(context.disk.tree(empty_dir_path(context, selector["volumeName"].string())));
  std::string_view path = selector["path"].string();
  while (path.starts_with('/'))
    path.remove_prefix(1);
  const std::string relative(path);
  const port::FileType type = TRY(tree->stat(relative)).type;
  if (type != port::FileType::kFile && type != port::FileType::kSymlink)
    return fail(Code::kBadRequest, "not a regular file");
  const std::unique_ptr<port::File> file = TRY(tree->open(relative, port::OpenMode::kRead, 0));
  const uint64_t size = TRY(file->size());
  if (size > kEnvFileBytesMax) return fail(Code::kTooLarge, "larger than 1 MiB");
  std::string text(static_cast<size_t>(size), '\0');
  text.resize(TRY(file->read_at(0, text.data(), text.size())));
  return text;
}

}  // namespace

Result<std::optional<std::string>> env_file_value(std::string_view text, std::string_view key) {
  text = TRY(json::utf8_text(text));
  const auto line_end = [text](size_t from) {
    return std::min(text.find('\n', from), text.size());
  };
  const auto invalid = [text](size_t at, std::string_view why) {
    const auto line = std::ranges::count(text.substr(0, at), '\n') + 1;
    return fail(Code::kBadRequest, join({"line ", std::to_string(line), ": ", why}));
  };
  for (size_t at = 0; (at = text.find_first_not_of(" \t\r\n", at)) != std::string_view::npos;
       at = line_end(at)) {
    if (text[at] == '#') continue;
    const size_t equal = text.find('=', at);
    if (equal >= line_end(at)) return invalid(at, "missing '='");
    const std::string_view name = text.substr(at, equal - at);
    if (name.empty()) return invalid(at, "empty variable name");
    if (trim(name) != name) return invalid(at, "whitespace before '=' is not allowed");
    const std::string_view first = text.substr(equal + 1, 1);
    if (first == " " || first == "\t") {  // an empty value, as in a shell
      if (name == key) return std::optional<std::string>("");
      continue;
    }
    if (first != "'") return invalid(at, "value must be enclosed in single quotes");
    const size_t close = text.find('\'', equal + 2);
    if (close == std::string_view::npos) return invalid(at, "unclosed single quote");
    at = close + 1;
    const std::string_view rest = trim(text.substr(at, line_end(at) - at));
    if (!rest.empty() && rest[0] != '#')
      return invalid(at, "unexpected content after closing quote");
    if (name == key) return std::optional<std::string>(text.substr(equal + 2, close - equal - 2));
  }
  return std::optional<std::string>();
}

Result<std::optional<std::string>> read_file_key(const VolumeContext& context,
                                                 json::Node selector,
                                                 SourceObjects& budget) {
  const std::string file = join({"file \"", selector["path"].string(), "\" of volume \"",
                                 selector["volumeName"].string(), "\""});
  const bool is_optional = selector["optional"].boolean();
  const std::string_view key = selector["key"].string();
  const Result<std::string> text = read_env_file(context, selector);
  constexpr size_t kOpenBytes = 16 * 1024;  // Opening a file costs as much as reading this.
  TRY(budget.charge(kOpenBytes + (text ? text->size() : 0)));
  if (!text && is_optional && text.error().code == Code::kNotFound)
    return std::optional<std::string>();
  if (!text)
    return fail(text.error().code, join({"cannot read ", file, ": ", text.error().message}));
  std::optional<std::string> value = TRY(env_file_value(*text, key).with("cannot parse " + file));
  if (value || is_optional) return value;
  return fail(Code::kNotFound,
              join({"environment variable key \"", key, "\" not found in ", file}));
}

}  // namespace coracle::node
