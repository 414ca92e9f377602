// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/config.h"

#include <algorithm>
#include <optional>

#include "base/bytes.h"
#include "json/tree.h"

namespace coracle {

namespace {

const Option* find_option(std::string_view name) {
  for (const Option& option : options()) {
    if (option.name == name) return &option;
  }
  return nullptr;
}

Error unknown(std::string_view what, std::string_view name) {
  std::vector<std::string_view> known;
  for (const Option& option : options())
    known.push_back(option.name);
  return fail(Code::kBadRequest,
              join({"unknown ", what, " \"", name, "\"", suggestion(name, known)}));
}

Error invalid_value(const Option& option, std::string_view value, std::string_view expected) {
  return fail(Code::kBadRequest,
              join({option.name, ": invalid value \"", value, "\": expected ", expected}));
}

Result<> assign(Config& config, const Option& option, std::string_view value) {
  switch (option.type) {
    case OptionType::kText:
      // A value from a file is checked by the command that uses it, so that it stops no other.
      if (option.flag_only && !choices(option).empty() && !has_word(option.value, '|', value))
        return invalid_value(option, value, option.value);
      config.*option.text = std::string(value);
      return {};
    case OptionType::kList:
      (config.*option.list).emplace_back(value);
      return {};
    case OptionType::kSwitch:
      if (value != "true" && value != "false") return invalid_value(option, value, "true or false");
      config.*option.on = value == "true";
      return {};
    case OptionType::kNumber: {
      const auto number = parse_signed(value);
      if (!number || *number < option.least || *number > option.most) {
        return invalid_value(option, value,
                             join({"a number from ", std::to_string(option.least), " to ",
                                   std::to_string(option.most)}));
      }
      config.*option.number = *number;
      return {};
    }
  }
  return {};
}

Result<> assign_node(Config& config, const Option& option, json::Node value) {
  if (option.type == OptionType::kList) (config.*option.list).clear();
  if (option.type == OptionType::kList && value.is_array()) {
    for (const json::Node member : value) {
      if (!member.is_string())
        return fail(Code::kBadRequest, join({option.name, ": list items must be strings"}));
      TRY(assign(config, option, member.string()));
    }
    return {};
  }
  if (value.is_string()) return assign(config, option, value.string());
  if (value.is_integer()) return assign(config, option, std::to_string(value.integer()));
  return fail(
      Code::kBadRequest,
      join({option.name, ": invalid value: expected ",
            option.type == OptionType::kList ? "a list of strings" : "a string or an integer"}));
}

Result<> read_config_file(Config& config, port::Disk& disk, const std::string& path) {
  const std::string text = TRY(disk.read_file(path, 256 * 1024));
  if (trim(text).empty()) return {};
  json::Tree tree;
  const json::Node root = TRY(tree.parse_yaml(text).with(path));
  if (root.is_null()) return {};
  if (!root.is_object())
    return fail(Code::kBadRequest, path + ": expected a YAML mapping of option names to values");
  for (const json::Node member : root) {
    const Option* option = find_option(member.key());
    if (option == nullptr) return unknown("key", member.key()).with(path);
    if (option->flag_only)
      return fail(Code::kBadRequest,
                  join({path, ": \"", member.key(), "\" can only be given as a flag"}));
    TRY(assign_node(config, *option, member).with(path));
  }
  return {};
}

// The file itself may be absent only if it is the default one.
Result<> read_config_files(Config& config, port::Disk& disk, bool named_by_user) {
  const std::string main_file = config.config;
  if (named_by_user || disk.stat(main_file)) TRY(read_config_file(config, disk, main_file));
  const std::string directory = main_file + ".d";
  const auto names = disk.list(directory);
  if (!names) return {};
  for (const std::string& name : *names) {
    if (name.ends_with(".yaml")) TRY(read_config_file(config, disk, join({directory, "/", name})));
  }
  return {};
}

struct Flag {
  const Option* option = nullptr;
  std::string value;
};

struct ParsedFlags {
  std::vector<Flag> flags;
  std::vector<std::string> positional;
  bool help = false;
};

// A flag as it was written: `--name`, `--name=value`, `-x`, `-xvalue` or `-x=value`.
struct WrittenFlag {
  const Option* option = nullptr;
  std::optional<std::string_view> value;
};

Result<WrittenFlag> read_flag(std::string_view argument) {
  if (!argument.starts_with("--")) {
    const auto all = options();
    const auto option = std::ranges::find(all, argument[1], &Option::letter);
    if (option == all.end()) return unknown("flag", argument);
    if (argument.size() == 2) return WrittenFlag{&*option, {}};
    return WrittenFlag{&*option, argument.substr(argument[2] == '=' ? 3 : 2)};
  }
  const size_t equals = std::min(argument.find('='), argument.size());
  const std::string_view name = argument.substr(2, equals - 2);
  const Option* option = find_option(name);
  if (option == nullptr) return unknown("flag", name.empty() ? argument : name);
  if (equals == argument.size()) return WrittenFlag{option, {}};
  return WrittenFlag{option, argument.substr(equals + 1)};
}

std::string flag_name(const Option& option) {
  if (option.letter == 0) return join({"flag --", option.name});
  return join({"flag --", option.name, " (-", {&option.letter, 1}, ")"});
}

Result<ParsedFlags> parse_flags(std::span<const std::string> arguments, uint16_t command) {
  ParsedFlags parsed;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string_view argument = arguments[i];
    if (argument == "--help" || argument == "-h") {
      parsed.help = true;
      continue;
    }
    if (!argument.starts_with('-') || argument.size() == 1) {
      parsed.positional.emplace_back(argument);
      continue;
    }
    const auto [option, value] = TRY(read_flag(argument));
    if ((option->commands & command) == 0)
      return fail(Code::kBadRequest, flag_name(*option) + " is not supported by this command");
    if (value) {
      parsed.flags.push_back({option, std::string(*value)});
    } else if (option->type == OptionType::kSwitch) {
      parsed.flags.push_back({option, "true"});
    } else if (i + 1 < arguments.size()) {
      parsed.flags.push_back({option, arguments[++i]});
    } else {
      return fail(Code::kBadRequest, flag_name(*option) + " needs a value");
    }
  }
  return parsed;
}

Result<> assign_flags(Config& config, const std::vector<Flag>& flags) {
  for (const Flag& flag : flags) {
    if (flag.option->type == OptionType::kList) (config.*flag.option->list).clear();
  }
  for (const Flag& flag : flags)
    TRY(assign(config, *flag.option, flag.value));
  return {};
}

Result<> assign_environment(Config& config, Environment environment) {
  for (const Option& option : options()) {
    const std::string name = environment_name(option.name);
    for (const auto& [key, value] : environment) {
      if (key != name || option.flag_only) continue;
      if (option.type != OptionType::kList) {
        TRY(assign(config, option, value).with(name));
        continue;
      }
      (config.*option.list).clear();
      for (const std::string_view member : split(value, ','))
        TRY(assign(config, option, member));
    }
  }
  return {};
}

void fill_derived(Config& config) {
  if (config.write_kubeconfig.empty())
    config.write_kubeconfig = config.data_dir + "/admin.kubeconfig";
  if (config.kubeconfig.empty()) config.kubeconfig = config.write_kubeconfig;
  if (config.pid_file.empty()) config.pid_file = config.run_dir + "/coracle.pid";
}

size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<size_t> row(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j)
    row[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    size_t diagonal = row[0];
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t above = row[j];
      row[j] = std::min({above + 1, row[j - 1] + 1, diagonal + (a[i - 1] == b[j - 1] ? 0 : 1)});
      diagonal = above;
    }
  }
  return row[b.size()];
}

}  // namespace

std::string environment_name(std::string_view option) {
  std::string name = "CORACLE_";
  for (const char c : option)
    name += c == '-' ? '_' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 32 : c);
  return name;
}

std::vector<std::string_view> choices(const Option& option) {
  if (option.value.find('|') == std::string_view::npos) return {};
  return split(option.value, '|');
}

std::string suggestion(std::string_view unknown, std::span<const std::string_view> known) {
  constexpr size_t kLengthMax = 64;
  std::string_view best;
  size_t best_distance = std::min<size_t>(4, unknown.size() / 2 + 1);  // farther: not meant
  if (unknown.size() > kLengthMax) return {};
  for (const std::string_view candidate : known) {
    const size_t distance = edit_distance(unknown, candidate);
    if (distance < best_distance) {
      best = candidate;
      best_distance = distance;
    }
  }
  return best.empty() ? std::string() : join({"; did you mean \"", best, "\"?"});
}

Result<Arguments> read_arguments(std::span<const std::string> arguments,
                                 uint16_t command,
                                 Environment environment,
                                 port::Disk& disk) {
  Arguments read;
  for (const Option& option : options()) {
    if (!option.otherwise.empty()) TRY(assign(read.config, option, option.otherwise));
  }
  ParsedFlags parsed = TRY(parse_flags(arguments, command));
  // `help` and `version` must work while the configuration is broken.
  if ((command & kAllCommands) != 0) {
    // Where the file is may itself come from the environment or a flag.
    TRY(assign_environment(read.config, environment));
    TRY(assign_flags(read.config, parsed.flags));
    const bool named = read.config.config != find_option("config")->otherwise;
    TRY(read_config_files(read.config, disk, named));
    TRY(assign_environment(read.config, environment));
  }
  TRY(assign_flags(read.config, parsed.flags));
  fill_derived(read.config);
  read.positional = std::move(parsed.positional);
  read.help = parsed.help;
  return read;
}

}  // namespace coracle
