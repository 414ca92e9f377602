// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/config.h"

#include <algorithm>

#include "base/bytes.h"
#include "json/tree.h"

namespace coracle {

namespace {

constexpr Option text_option(uint16_t commands,
                             std::string_view name,
                             std::string Config::*at,
                             std::string_view otherwise,
                             std::string_view help) {
  Option option;
  option.commands = commands;
  option.name = name;
  option.text = at;
  option.otherwise = otherwise;
  option.help = help;
  return option;
}

constexpr Option list_option(uint16_t commands,
                             std::string_view name,
                             std::vector<std::string> Config::*at,
                             std::string_view help) {
  Option option;
  option.commands = commands;
  option.name = name;
  option.type = OptionType::kList;
  option.list = at;
  option.help = help;
  return option;
}

constexpr Option flag_option(uint16_t commands,
                             std::string_view name,
                             std::string Config::*at,
                             std::string_view help) {
  Option option = text_option(commands, name, at, "", help);
  option.flag_only = true;
  return option;
}

constexpr Option flag_only(Option option) {
  option.flag_only = true;
  return option;
}

// A flag that needs no value.
constexpr Option switch_option(uint16_t commands,
                               std::string_view name,
                               bool Config::*at,
                               std::string_view help) {
  Option option;
  option.commands = commands;
  option.name = name;
  option.type = OptionType::kSwitch;
  option.on = at;
  option.help = help;
  return flag_only(option);
}

struct Range {
  int64_t least;
  int64_t most;
};

constexpr Option number_option(uint16_t commands,
                               std::string_view name,
                               int64_t Config::*at,
                               std::string_view otherwise,
                               Range range,
                               std::string_view help) {
  Option option;
  option.commands = commands;
  option.name = name;
  option.type = OptionType::kNumber;
  option.number = at;
  option.otherwise = otherwise;
  option.help = help;
  option.least = range.least;
  option.most = range.most;
  return option;
}

constexpr Option kOptions[] = {
    text_option(kAllCommands,
                "config",
                &Config::config,
                "/etc/coracle/config.yaml",
                "file with these options as keys; <file>.d/*.yaml add to it"),
    text_option(kAllCommands,
                "data-dir",
                &Config::data_dir,
                "/var/lib/coracle",
                "the only directory with state; must not be on overlayfs"),
    text_option(kServer | kAgent | kMember | kKubeconfig | kImage | kStatus | kStop,
                "run-dir",
                &Config::run_dir,
                "/run/coracle",
                "volatile state"),
    text_option(
        kServer | kAgent, "node-name", &Config::node_name, "", "name of this node (host name)"),
    text_option(kServer | kAgent | kKubeconfig,
                "node-ip",
                &Config::node_ip,
                "",
                "address of this node (that of the default route), or IPV4,IPV6"),
    text_option(kServer | kAgent,
                "bind-address",
                &Config::bind_address,
                "0.0.0.0",
                "address that the API listens on"),
    number_option(kServer | kKubeconfig,
                  "port",
                  &Config::port,
                  "6443",
                  {1, 65535},
                  "port that the API listens on"),
    text_option(kServer,
                "write-kubeconfig",
                &Config::write_kubeconfig,
                "",
                "where to write the admin kubeconfig (<data-dir>/admin.kubeconfig)"),
    list_option(kServer,
                "tls-san",
                &Config::tls_san,
                "further names or addresses in the server certificate"),
    text_option(kServer,
                "cluster-cidr",
                &Config::cluster_cidr,
                "10.42.0.0/16",
                "addresses of pods; with IPv6 beside IPv4: 10.42.0.0/16,fd42::/48"),
    text_option(kServer,
                "node-cidr",
                &Config::node_cidr,
                "",
                "addresses of the pods on the first server, inside cluster-cidr (its first /24)"),
    text_option(kServer | kStop,
                "service-cidr",
                &Config::service_cidr,
                "10.43.0.0/16",
                "addresses of Services; with IPv6: 10.43.0.0/16,fd43::/112"),
    text_option(kServer,
                "cluster-dns",
                &Config::cluster_dns,
                "10.43.0.10",
                "address of the cluster DNS, inside service-cidr"),
    text_option(kServer,
                "cluster-domain",
                &Config::cluster_domain,
                "cluster.local",
                "DNS domain of the cluster"),
    text_option(kServer | kAgent | kStop,
                "bridge",
                &Config::bridge,
                "coracle0",
                "network bridge that pods hang on"),
    text_option(kServer | kAgent | kStop,
                "cgroup-parent",
                &Config::cgroup_parent,
                "coracle",
                "cgroup that holds all pods"),
    list_option(kServer | kAgent,
                "node-label",
                &Config::node_label,
                "key=value label that the node gets when it registers"),
    number_option(kServer | kAgent,
                  "max-pods",
                  &Config::max_pods,
                  "64",
                  {1, 250},
                  "pods that this node takes"),
    text_option(kServer | kAgent,
                "eviction-hard",
                &Config::eviction_hard,
                "",
                "when pods are evicted: SIGNAL<LIMIT,... (memory.available<100Mi or 5%, "
                "nodefs.available<1Gi or 10%, nodefs.inodesFree<5%, pid.available<2%)"),
    text_option(kServer | kAgent | kImage,
                "private-registry",
                &Config::private_registry,
                kDefaultRegistriesFile,
                "file with registry mirrors, credentials and TLS settings, in the format of k3s"),
    text_option(kServer | kAgent | kImage,
                "firmware-dir",
                &Config::firmware_dir,
                "/usr/lib/coracle/images",
                "images that are part of the firmware; `coracle image unpack` writes it"),
    number_option(
        kServer | kAgent,
        "image-gc-high-threshold",
        &Config::image_gc_high_threshold,
        "85",
        {0, 100},
        "percent of the disk in use above which unused pulled images are removed; 100: never"),
    number_option(kServer | kAgent,
                  "image-gc-low-threshold",
                  &Config::image_gc_low_threshold,
                  "80",
                  {0, 100},
                  "percent of the disk in use at which their removal stops"),
    flag_option(kImage,
                "name",
                &Config::image_name,
                "load, unpack: the name to give the archive's image (flag only)"),
    flag_option(kImage,
                "platform",
                &Config::platform,
                "load, unpack: such as linux/arm/v7, instead of this machine's (flag only)"),
    text_option(
        kServer | kAgent | kCheck, "crun", &Config::crun, "", "path of crun (found in PATH)"),
    text_option(kServer | kAgent | kStop,
                "shim",
                &Config::shim,
                "",
                "path of coracle-shim (beside this program, then in PATH)"),
    list_option(kServer,
                "scheduler-profile",
                &Config::scheduler_profile,
                "NAME=STRATEGY for pods with spec.schedulerName NAME: LeastAllocated, "
                "MostAllocated or RequestedToCapacityRatio:0=0,100=10"),
    text_option(kServer | kAgent | kStop,
                "pid-file",
                &Config::pid_file,
                "",
                "file with the daemon's process id (<run-dir>/coracle.pid)"),
    text_option(
        kServer | kAgent, "log-level", &Config::log_level, "info", "error, warn, info or debug"),
    text_option(kServer,
                "max-store-size",
                &Config::max_store_size,
                "2Gi",
                "size of the cluster's database beyond which no object is created"),
    number_option(kServer,
                  "audit-log-maxsize",
                  &Config::audit_log_maxsize,
                  "4",
                  {0, 1024},
                  "MiB of <data-dir>/audit.log, who wrote what; 0: none"),
    text_option(kKubeconfig,
                "server",
                &Config::server,
                "",
                "URL of the API for a written kubeconfig (https://<node-ip>:<port>)"),
    text_option(kMember | kToken | kKubeconfig | kStatus,
                "kubeconfig",
                &Config::kubeconfig,
                "",
                "kubeconfig to use (<data-dir>/admin.kubeconfig)"),
    text_option(kServer | kAgent,
                "join",
                &Config::join,
                "",
                "address of a server of the cluster to join (IP[:port])"),
    text_option(kServer | kAgent,
                "token",
                &Config::token,
                "",
                "join token; not needed again once this device has joined"),
    text_option(kToken | kKubeconfig,
                "ttl",
                &Config::ttl,
                "",
                "lifetime of a token (24h) or a kubeconfig (365d); 0: no expiry"),
    flag_option(
        kKubeconfig, "user", &Config::user, "user name of a personal credential (flag only)"),
    flag_only(list_option(
        kKubeconfig, "group", &Config::group, "group of that user; may be repeated (flag only)")),
    switch_option(kCertificateCommand,
                  "finish",
                  &Config::finish,
                  "rotate-ca: end the overlap and refuse all old credentials (flag only)"),
    switch_option(
        kNodeCommand | kCertificateCommand,
        "force",
        &Config::force,
        "revoke a name that is unknown; finish although nodes lack the new CA (flag only)"),
    number_option(kToken,
                  "uses",
                  &Config::uses,
                  "0",
                  {0, 100000},
                  "how many devices the token admits; 0: any number"),
    text_option(
        kToken, "role", &Config::role, "agent", "whom the token admits: agent, or server (both)"),
    text_option(kServer,
                "load-balancer",
                &Config::load_balancer,
                "nodes",
                "who serves Services of type LoadBalancer: nodes (at their own addresses) or none"),
    text_option(
        kServer,
        "timing",
        &Config::timing,
        "flash",
        "how soon a silent leader is replaced: flash (1.5 s, for SD cards that stall) or fast "
        "(0.2 s); the same on all servers"),
    text_option(kServer,
                "certificate-life",
                &Config::certificate_life,
                "365d",
                "life of the certificates that are made; renewed after two thirds of it"),
    switch_option(kServer,
                  "cluster-reset",
                  &Config::cluster_reset,
                  "make this server a cluster of one with all its data, after the other servers "
                  "are lost (flag only)"),
    switch_option(kServer,
                  "new-ca",
                  &Config::new_ca,
                  "create the CAs and keys that are missing although there is cluster state; every "
                  "agent and kubeconfig must then be renewed (flag only)"),
    text_option(kServer,
                "backup-interval",
                &Config::backup_interval,
                "0",
                "time between scheduled backups, such as 6h or 1d; 0: none"),
    text_option(kServer,
                "backup-dir",
                &Config::backup_dir,
                "",
                "directory of scheduled backups (<data-dir>/backups)"),
    number_option(kServer,
                  "backup-retention",
                  &Config::backup_retention,
                  "5",
                  {1, 10000},
                  "number of scheduled backups to keep"),
    flag_option(
        kBackupCommand,
        "secrets-key",
        &Config::secrets_key,
        "the secrets.key that belongs to the backup (<data-dir>/pki/secrets.key; flag only)"),
};

const Option* find_option(std::string_view name) {
  for (const Option& option : kOptions) {
    if (option.name == name) return &option;
  }
  return nullptr;
}

Error unknown(std::string_view what, std::string_view name) {
  std::vector<std::string_view> known;
  for (const Option& option : kOptions)
    known.push_back(option.name);
  return fail(Code::kBadRequest,
              join({"unknown ", what, " \"", name, "\"", suggestion(name, known)}));
}

Result<> assign(Config& config, const Option& option, std::string_view value) {
  switch (option.type) {
    case OptionType::kText:
      config.*option.text = std::string(value);
      return {};
    case OptionType::kList:
      (config.*option.list).emplace_back(value);
      return {};
    case OptionType::kSwitch:
      if (value != "true" && value != "false")
        return fail(Code::kBadRequest,
                    join({option.name, ": \"", value, "\" is neither true nor false"}));
      config.*option.on = value == "true";
      return {};
    case OptionType::kNumber: {
      const auto number = parse_signed(value);
      if (!number || *number < option.least || *number > option.most) {
        return fail(Code::kBadRequest,
                    join({option.name, ": \"", value, "\" is not a number from ",
                          std::to_string(option.least), " to ", std::to_string(option.most)}));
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
        return fail(Code::kBadRequest, join({option.name, ": members must be text"}));
      TRY(assign(config, option, member.string()));
    }
    return {};
  }
  if (value.is_string()) return assign(config, option, value.string());
  if (value.is_integer()) return assign(config, option, std::to_string(value.integer()));
  return fail(Code::kBadRequest, join({option.name, ": has a value of the wrong type"}));
}

Result<> read_config_file(Config& config, port::Disk& disk, const std::string& path) {
  const std::string text = TRY(disk.read_file(path, 256 * 1024));
  if (trim(text).empty()) return {};
  json::Tree tree;
  const json::Node root = TRY(tree.parse_yaml(text).with(path));
  if (root.is_null()) return {};
  if (!root.is_object()) return fail(Code::kBadRequest, path + ": must hold keys and values");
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

std::string environment_name(std::string_view option) {
  std::string name = "CORACLE_";
  for (const char c : option)
    name += c == '-' ? '_' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 32 : c);
  return name;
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

Result<ParsedFlags> parse_flags(std::span<const std::string> arguments, uint16_t command) {
  ParsedFlags parsed;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string_view argument = arguments[i];
    if (argument == "--help" || argument == "-h") {
      parsed.help = true;
      continue;
    }
    if (!argument.starts_with("--") || argument.size() == 2) {
      if (argument.starts_with('-') && argument.size() > 1) return unknown("flag", argument);
      parsed.positional.emplace_back(argument);
      continue;
    }
    const size_t equals = argument.find('=');
    const std::string_view name =
        argument.substr(2, equals == std::string_view::npos ? equals : equals - 2);
    const Option* option = find_option(name);
    if (option == nullptr) return unknown("flag", name);
    if ((option->commands & command) == 0)
      return fail(Code::kBadRequest, join({"flag --", name, " is not one of this command"}));
    if (equals != std::string_view::npos) {
      parsed.flags.push_back({option, std::string(argument.substr(equals + 1))});
    } else if (option->type == OptionType::kSwitch) {
      parsed.flags.push_back({option, "true"});
    } else if (i + 1 < arguments.size()) {
      parsed.flags.push_back({option, arguments[++i]});
    } else {
      return fail(Code::kBadRequest, join({"flag --", name, " needs a value"}));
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
  for (const Option& option : kOptions) {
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

std::span<const Option> options() {
  return kOptions;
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
  for (const Option& option : kOptions) {
    if (!option.otherwise.empty()) TRY(assign(read.config, option, option.otherwise));
  }
  ParsedFlags parsed = TRY(parse_flags(arguments, command));
  // Where the file is may itself come from the environment or a flag.
  TRY(assign_environment(read.config, environment));
  TRY(assign_flags(read.config, parsed.flags));
  const bool named = read.config.config != find_option("config")->otherwise;
  TRY(read_config_files(read.config, disk, named));
  TRY(assign_environment(read.config, environment));
  TRY(assign_flags(read.config, parsed.flags));
  fill_derived(read.config);
  read.positional = std::move(parsed.positional);
  read.help = parsed.help;
  return read;
}

}  // namespace coracle
