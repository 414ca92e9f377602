// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/config_files.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/text_lines.h"
#include "config/option_source.h"
#include "json/tree.h"

namespace coracle {

namespace {

constexpr size_t kConfigBytesMax = 256 * 1024;
constexpr std::string_view kKernelPrefix = "coracle.";

// Numbers and switches may be written in any way that YAML allows: 0x10, yes, on.
std::string scalar_value(const Option& option, std::string_view text) {
  if (option.type != OptionType::kNumber && option.type != OptionType::kSwitch)
    return std::string(text);
  json::Tree tree;
  const Result<json::Node> value = tree.parse_yaml(text);
  if (value && (value->is_integer() || value->is_boolean())) return json::write(*value);
  return std::string(text);
}

Result<> set_from_yaml(OptionSource& source, const Option& option, json::Node value) {
  if (value.is_string()) return source.set(option, scalar_value(option, value.string()));
  if (value.is_null() && !is_repeatable(option))
    return fail(Code::kBadRequest, join({option.name, ": the value is empty"}));
  // A `join` without a value must not pass for the wish to create a cluster.
  const bool is_list = value.is_array() || (value.is_null() && !option.accumulates);
  if (!is_repeatable(option) || !is_list) {
    return fail(Code::kBadRequest,
                join({option.name, ": invalid value: expected ",
                      is_repeatable(option) ? "a list of strings" : "a string or an integer"}));
  }
  source.replace_earlier(option);
  for (const json::Node item : value) {
    if (!item.is_string())
      return fail(Code::kBadRequest, join({option.name, ": list items must be strings"}));
    TRY(source.set(option, item.string()));
  }
  return {};
}

// As the kernel splits it: at white space outside double quotes, which are removed.
std::vector<std::string> kernel_words(std::string_view line) {
  std::vector<std::string> words(1);
  bool is_quoted = false;
  for (const char c : trim(line)) {
    if (c == '"')
      is_quoted = !is_quoted;
    else if (is_quoted || !trim({&c, 1}).empty())
      words.back() += c;
    else if (!words.back().empty())
      words.emplace_back();
  }
  return words;
}

bool is_default_path(std::string_view option, const std::string& path) {
  return path == find_option(option)->otherwise;
}

}  // namespace

// `status` and `stop` are needed most when the configuration is broken.
Result<> ConfigFiles::tolerate(Result<> outcome) {
  if (outcome) return {};
  Error error = std::move(outcome).error();
  if ((command_ & (kStatus | kStop)) == 0) return error;
  config_.skipped.push_back(std::move(error.message));
  return {};
}

const Option* ConfigFiles::find_key(const std::string& path, std::string_view key) {
  const Option* option = find_option(key);
  if (option == nullptr) {
    config_.skipped.push_back(unknown_option("key", key).with(path).message);
    return nullptr;
  }
  if (option->flag_only) {
    config_.skipped.push_back(join({path, ": \"", key, "\" can only be given as a flag"}));
    return nullptr;
  }
  config_.key_sources.emplace_back(option->name, path);
  return option;
}

Result<> ConfigFiles::read_yaml(const std::string& path) {
  const std::string text = TRY(disk_.read_file(path, kConfigBytesMax));
  if (trim(text).empty()) return {};
  json::Tree tree;
  json::ParseNotes notes;
  const json::Node root = TRY(tree.parse_yaml_as_text(text, &notes).with(path));
  if (root.is_null()) return {};
  if (!root.is_object())
    return fail(
        Code::kBadRequest,
        path + ": expected a YAML mapping of option names to values, with a space after the colon");
  for (const std::string& key : notes.duplicates)
    config_.warnings.push_back(join({path, ": \"", key, "\" is given twice; the last one counts"}));
  OptionSource source(config_);
  for (const json::Node member : root) {
    std::string_view key = member.key();
    const bool appends = key.ends_with('+');
    key.remove_suffix(appends ? 1 : 0);
    const Option* option = find_key(path, key);
    if (option == nullptr) continue;
    if (appends) source.keep_earlier(*option);
    TRY(tolerate(set_from_yaml(source, *option, member).with(path)));
  }
  return {};
}

Result<> ConfigFiles::read_main(const std::string& path) {
  if (!is_default_path("config", path)) TRY(disk_.stat(path));
  if (disk_.stat(path)) TRY(tolerate(read_yaml(path)));
  const std::string directory = path + ".d";
  const auto names = disk_.list(directory);
  if (!names) return {};
  for (const std::string& name : *names) {
    const std::string file = join({directory, "/", name});
    if (name.ends_with(".yaml")) TRY(tolerate(read_yaml(file)));
    if (name.ends_with(".yml"))
      config_.warnings.push_back(file + " is not read: its name must end with .yaml");
  }
  return {};
}

Result<> ConfigFiles::read_boot(const std::string& path) {
  if (path.empty()) return {};
  // Without its provisioning file, a device that was meant to join creates a cluster.
  if (const Result<port::FileStat> stat = disk_.stat(path)) {
    if (stat->type != port::FileType::kFile) return tolerate(read_yaml(path));
    const Result<std::string> text = disk_.read_file(path, kConfigBytesMax);
    if (!text || !is_blank_file(*text)) return tolerate(read_yaml(path));
    config_.skipped.push_back(
        path +
        " is empty, as if it had not been saved; write it again, or remove it to create a cluster");
    return {};
  }
  const std::string stem = path.substr(0, path.rfind('.'));
  for (const std::string& misnamed : {path + ".txt", stem + ".yml", stem + ".txt"}) {
    if (disk_.stat(misnamed))
      config_.skipped.push_back(join({misnamed, " is not read: rename it to ", path}));
  }
  return {};
}

Result<> ConfigFiles::read_kernel_command_line(const std::string& path) {
  if (path.empty()) return {};
  const Result<std::string> line = disk_.read_file(path, kConfigBytesMax);
  if (!line) return is_default_path("kernel-cmdline", path) ? Result<>() : tolerate(line.error());
  OptionSource source(config_);
  for (const std::string& word : kernel_words(*line)) {
    if (!word.starts_with(kKernelPrefix)) continue;
    const size_t equals = std::min(word.find('='), word.size());
    std::string key = word.substr(kKernelPrefix.size(), equals - kKernelPrefix.size());
    std::ranges::replace(key, '_', '-');  // the kernel treats both alike
    const Option* option = find_key(path, key);
    if (option == nullptr) continue;
    Result<> set = fail(Code::kBadRequest, join({word, " needs a value: ", word, "=VALUE"}));
    if (equals < word.size())
      set = source.set_comma_separated(*option, scalar_value(*option, word.substr(equals + 1)));
    else if (option->type == OptionType::kSwitch)
      set = source.set(*option, "true");
    TRY(tolerate(std::move(set).with(path)));
    if (!has_word("token server-token etcd-s3-secret-key etcd-s3-session-token etcd-s3-proxy", ' ',
                  key))
      continue;
    config_.has_secret_on_kernel_cmdline = true;
    config_.warnings.push_back(
        join({path, ": every user of this device can read the ", key, "; prefer coracle.yaml"}));
  }
  return {};
}

}  // namespace coracle
