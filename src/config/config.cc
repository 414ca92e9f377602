// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/config.h"

#include <algorithm>
#include <optional>

#include "base/bytes.h"
#include "base/separated.h"
#include "config/config_files.h"
#include "config/ip6_defaults.h"
#include "config/k3s_options.h"
#include "config/option_source.h"

namespace coracle {

namespace {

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
    if (option == all.end()) return unknown_option("flag", argument);
    if (argument.size() == 2) return WrittenFlag{&*option, {}};
    return WrittenFlag{&*option, argument.substr(argument[2] == '=' ? 3 : 2)};
  }
  const size_t equals = std::min(argument.find('='), argument.size());
  const std::string_view name = argument.substr(2, equals - 2);
  const Option* option = find_option(name);
  if (option == nullptr) return unknown_option("flag", name.empty() ? argument : name);
  if (equals == argument.size()) return WrittenFlag{option, {}};
  return WrittenFlag{option, argument.substr(equals + 1)};
}

std::string flag_name(const Option& option) {
  if (option.letter == 0) return join({"flag --", option.name});
  return join({"flag --", option.name, " (-", {&option.letter, 1}, ")"});
}

Result<ParsedFlags> parse_flags(std::span<const std::string> arguments, uint32_t command) {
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
  OptionSource source(config);
  for (const Flag& flag : flags)
    TRY(source.set(*flag.option, flag.value));
  return {};
}

Result<> assign_environment(Config& config, Environment environment) {
  OptionSource source(config);
  for (const Option& option : options()) {
    const std::string name = environment_name(option.name);
    for (const auto& [key, value] : environment) {
      if (key == name && !option.flag_only)
        TRY(source.set_comma_separated(option, value).with(name));
    }
  }
  return {};
}

// Where a source is may come from the environment, a flag, or a source that is read before it.
Result<Config> with_overrides(Config config, Environment environment, const ParsedFlags& parsed) {
  TRY(assign_environment(config, environment));
  TRY(assign_flags(config, parsed.flags));
  return config;
}

Result<> read_stored_sources(Config& config,
                             uint32_t command,
                             Environment environment,
                             const ParsedFlags& parsed,
                             port::Disk& disk) {
  ConfigFiles files(config, command, disk);
  Config paths = TRY(with_overrides(config, environment, parsed));
  TRY(files.read_main(paths.config));
  const std::string configured_role = config.role;
  paths = TRY(with_overrides(config, environment, parsed));
  TRY(files.read_boot(paths.boot_config));
  TRY(files.read_kernel_command_line(paths.kernel_cmdline));
  if ((command & kToken) == 0) return {};
  // The role that a device is provisioned with must not widen the tokens that are created on it.
  config.role = configured_role;
  const bool has_flag = std::ranges::any_of(
      parsed.flags, [](const Flag& flag) { return flag.option->name == "role"; });
  if (paths.role == "server" && !has_flag)
    config.warnings.emplace_back(
        "the configuration has `role: server`, so new tokens also admit servers; use --role agent");
  return {};
}

void fill_derived(Config& config, uint32_t command) {
  if (config.role.empty() && (command & kToken) != 0) config.role = "agent";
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
    // Swapped letters count as two edits, but are the likelier mistake.
    const bool wins_tie = distance == best_distance && !best.empty() &&
                          std::ranges::is_permutation(unknown, candidate);
    if (distance < best_distance || wins_tie) {
      best = candidate;
      best_distance = distance;
    }
  }
  return best.empty() ? std::string() : join({"; did you mean \"", best, "\"?"});
}

Result<Arguments> read_arguments(std::span<const std::string> arguments,
                                 uint32_t command,
                                 Environment environment,
                                 port::Disk& disk) {
  Arguments read;
  OptionSource defaults(read.config);
  for (const Option& option : options()) {
    if (!option.otherwise.empty()) TRY(defaults.set(option, option.otherwise));
  }
  read.config.given.clear();
  ParsedFlags parsed = TRY(parse_flags(arguments, command));
  // `help` and `version` must work while the configuration is broken.
  if ((command & kAllCommands) != 0) {
    TRY(read_stored_sources(read.config, command, environment, parsed, disk));
    TRY(assign_environment(read.config, environment));
  }
  TRY(assign_flags(read.config, parsed.flags));
  apply_flannel_backend(read.config);
  fill_derived(read.config, command);
  if (named_family(read.config) == NamedFamily::kIp6) use_ip6_defaults(read.config);
  read.positional = std::move(parsed.positional);
  read.help = parsed.help;
  return read;
}

Result<> refuse_skipped_keys(const Config& config) {
  if (config.skipped.empty()) return {};
  return fail(Code::kBadRequest, separated(config.skipped, "\n"));
}

}  // namespace coracle
