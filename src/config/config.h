// SPDX-License-Identifier: GPL-2.0-or-later
// Configuration: one row per option in option_table.cc. Later sources win: defaults,
// /etc/coracle/config.yaml, config.yaml.d/*.yaml (sorted), /boot/coracle.yaml, the kernel command
// line (coracle.data-dir=), environment (CORACLE_DATA_DIR), flags (--data-dir). Keys are the flag
// names. Lists (list options) may be given several times; each source replaces the list.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "config/cluster_networks.h"
#include "port/disk.h"

namespace coracle {

inline constexpr std::string_view kDefaultRegistriesFile = "/etc/coracle/registries.yaml";

struct Config : ClusterNetworks {
  std::string config = "/etc/coracle/config.yaml";
  std::string boot_config;
  std::string kernel_cmdline;
  bool has_secret_on_kernel_cmdline = false;
  std::string data_dir;
  std::string run_dir;
  std::string node_name;
  std::string node_ip;
  std::vector<std::string> node_external_ip;
  std::string advertise_address;
  int64_t advertise_port = 0;
  std::string bind_address;
  int64_t port = 0;
  std::string write_kubeconfig;
  std::string write_kubeconfig_mode;
  std::vector<std::string> tls_san;
  std::string node_cidr;
  std::string bridge;
  std::string node_interface;
  int64_t pod_mtu = 0;
  int64_t vxlan_port = 0;
  std::string pod_encryption;
  std::string flannel_backend;
  int64_t wireguard_port = 0;
  std::string resolv_conf;
  std::vector<std::string> dns_stub;
  std::vector<std::string> dns_host;
  int64_t proxy_health_port = 0;
  std::string cgroup_parent;
  std::vector<std::string> device;
  std::string device_plugin_dir;
  std::vector<std::string> cdi_spec_dir;
  std::string kubelet_dir;
  std::vector<std::string> node_label;
  std::vector<std::string> node_taint;
  int64_t max_pods = 0;
  bool metered = false;
  bool disable_image_sharing = false;
  bool rotate_server_certificates = false;
  std::string eviction_hard;
  std::string system_reserved;
  std::string allowed_unsafe_sysctls;
  std::string container_runtime_endpoint;
  std::string crun;
  std::string shim;
  std::string pid_file;
  std::string log_file;
  std::string shutdown_grace_period;
  bool now = false;
  std::string log_level;
  std::string server;
  std::string kubeconfig;
  std::string context;
  std::string node;  // that a command is for
  std::string join;  // separated by commas
  std::string token;
  std::string token_file;
  std::string server_token;
  std::string ttl;
  int64_t uses = 0;
  std::string role;
  std::string certificate_life;
  std::string timing;
  std::string max_store_size;
  std::string memory_budget;
  int64_t audit_log_maxsize = 0;
  std::string authentication_config;
  std::string oidc_issuer_url;
  std::string oidc_client_id;
  std::string oidc_ca_file;
  std::string oidc_username_claim;
  std::string oidc_username_prefix;
  std::string oidc_groups_claim;
  std::string oidc_groups_prefix;
  std::vector<std::string> oidc_required_claim;
  std::string oidc_signing_algs;
  std::string load_balancer;
  std::vector<std::string> load_balancer_pool;
  std::string api_vip;
  std::vector<std::string> scheduler_profile;
  std::string private_registry;
  std::string firmware_dir;
  std::string firmware_manifests;
  std::string pod_manifest_path;
  int64_t image_gc_high_threshold = 0;
  int64_t image_gc_low_threshold = 0;
  std::string image_name;
  std::string platform;
  bool cluster_reset = false;
  bool new_ca = false;
  bool rehearsal = false;  // also set when the store was restored for a rehearsal
  std::string backup_interval;
  std::string backup_dir;
  int64_t backup_retention = 0;
  std::string cluster_backup_interval;
  std::string backup_repository;
  std::string backup_keep_last;
  std::string backup_keep_daily;
  std::string backup_keep_weekly;
  std::string backup_rate_limit;
  bool s3 = false;
  std::string s3_config_secret;
  std::string s3_bucket;
  std::string s3_folder;
  std::string s3_endpoint;
  std::string s3_region;
  std::string s3_access_key;
  std::string s3_secret_key;
  std::string s3_session_token;
  std::string s3_endpoint_ca;
  bool s3_skip_ssl_verify = false;
  bool s3_insecure = false;
  std::string s3_bucket_lookup_type;
  std::string s3_proxy;
  std::string s3_timeout;
  std::string s3_retention;
  std::string secrets_key;
  std::string user;
  std::vector<std::string> group;
  bool disable_agent = false;
  bool ignore_network_policies = false;
  bool wait = false;
  std::string timeout;
  bool finish = false;
  bool force = false;
  bool keep_claims = false;
  std::string retirement;
  bool follow = false;
  bool previous = false;
  int64_t ui_port = 0;
  bool no_browser = false;
  std::string claim_namespace;
  std::string target_node;
  bool disable_eviction = false;
  std::string output;
  std::string format;

  // Not options, but what was found while they were read.
  std::vector<std::string> skipped;     // why a key was not used; errors at a device's first start
  std::vector<std::string> warnings;    // never errors
  std::vector<std::string_view> given;  // the options that any source has set
  std::vector<std::pair<std::string_view, std::string>> key_sources;  // key and file

  // Not options either; see cluster/startup/node_name.h. Both may be empty.
  std::string hardware_digest;
  std::string fallback_node_name;
  // The Secret, in JSON, that stands for this server's S3 options; see
  // backup/api/s3_options.h.
  std::string s3_options_secret;
};

enum class OptionType : uint8_t { kText, kNumber, kList, kSwitch };

// The commands, by what they can be told: a flag of another one is refused, help lists their own.
enum Commands : uint32_t {
  kServer = 1,
  kAgent = 2,
  kMember = 4,  // and others that ask the daemon
  kToken = 8,
  kKubeconfig = 16,
  kImage = 32,
  kStatus = 64,
  kCheck = 128,
  kStop = 256,
  kBackupCommand = 512,  // backup and restore
  kNodeCommand = 1024,
  kCertificateCommand = 2048,
  kAllCommands = 4095 | 32768 | 65536 | 131072,  // that read the configuration
  kListingCommand = 4096,
  kHelpCommand = 8192,
  kWaitingCommand = 16384,
  kSupervisorCommand = 32768,
  kVolumeCommand = 65536,
  kApiCommand = 131072,     // works with a kubeconfig
  kDeviceCommand = 262144,  // and takes --node
  kLogsCommand = 524288,
  kUiCommand = 1048576,
  kClaimBackupCommand = 2097152,
  kResetCommand = 4194304,
};

struct Option {
  uint32_t commands = 0;  // of Commands
  std::string_view name;  // "data-dir": flag, key in files, and CORACLE_DATA_DIR
  // The placeholder in help texts. Shells complete FILE, DIR and alternatives such as "text|json".
  std::string_view value = {};
  char letter = 0;  // of the short flag, if there is one
  OptionType type = OptionType::kText;
  std::string Config::*text = nullptr;
  int64_t Config::*number = nullptr;
  std::vector<std::string> Config::*list = nullptr;
  bool Config::*on = nullptr;
  std::string_view otherwise = {};         // default
  std::string_view computed_default = {};  // describes what applies when the value is empty
  std::string_view help = {};
  int64_t least = 0;  // range of numbers
  int64_t most = 0;
  bool accumulates = false;  // a repeatable text, whose values are joined with commas
  bool flag_only = false;  // it concerns one invocation, so files and the environment cannot set it
  std::string_view heading = {};  // Only the first option of a group has one.

  bool is_used_by(uint32_t command) const { return (commands & command) != 0; }
};

std::span<const Option> options();
std::string_view group_of(const Option& option);  // `option` is an element of options()
std::string environment_name(std::string_view option);
std::vector<std::string_view> choices(const Option& option);  // empty unless it is an enumeration

struct Arguments {
  Config config;
  std::vector<std::string> positional;
  bool help = false;
};

using Environment = std::span<const std::pair<std::string, std::string>>;

// `arguments` are those behind the name of the command. kBadRequest with a sentence for people.
Result<Arguments> read_arguments(std::span<const std::string> arguments,
                                 uint32_t command,
                                 Environment environment,
                                 port::Disk& disk);

// Config::skipped as one error, if it is not empty.
Result<> refuse_skipped_keys(const Config& config);

// "did you mean data-dir?", or empty.
std::string suggestion(std::string_view unknown, std::span<const std::string_view> known);

}  // namespace coracle
