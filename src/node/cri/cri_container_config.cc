// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/cri/cri_container_config.h"

#include <algorithm>

#include "node/api/container_paths.h"
#include "node/cri/cri_messages.h"
#include "node/host/run_share.h"
#include "node/logs/log_links.h"
#include "node/runtime/bundle_devices.h"
#include "node/runtime/confinement.h"
#include "node/runtime/container_config.h"
#include "node/runtime/run_directory.h"
#include "node/runtime/seccomp.h"

namespace coracle::node {

namespace {

enum CriPropagation : uint8_t { kPrivateMount, kHostToContainer, kBidirectional };
enum CriProfileType : uint8_t { kProfileDefault, kProfileUnconfined, kProfileLocalhost };

grpc::Writer security_profile(json::Node profile, std::string_view localhost_ref) {
  const std::string_view type = profile["type"].string();
  if (type == "Localhost")
    return grpc::Writer()
        .number(cri::SecurityProfile::kProfileType, kProfileLocalhost)
        .text(cri::SecurityProfile::kLocalhostRef, localhost_ref);
  return grpc::Writer().number(cri::SecurityProfile::kProfileType,
                               type == "RuntimeDefault" ? kProfileDefault : kProfileUnconfined);
}

class CriContainerConfig {
 public:
  CriContainerConfig(const ContainerConfig& config, const std::string& sub_path_directory)
      : c_(config),
        files_(config.files),
        disk_(config.files.disk),
        uid_(config.record.uid),
        spec_(config.container.node),
        sub_path_directory_(sub_path_directory) {}
  Result<CriContainerRequest> prepare();

 private:
  Result<ProcessUser> checked_user() const;
  void add_process(const Variables& variables);
  Result<std::vector<BindMount>> binds();
  Result<> add_mounts(std::vector<BindMount> binds);
  void add_devices();
  Result<> add_linux(const ProcessUser& user);
  Result<grpc::Writer> security_context(const ProcessUser& user) const;
  void add_user(grpc::Writer& context, const ProcessUser& user) const;
  Result<> add_profiles(grpc::Writer& context) const;
  Result<std::string> target_id() const;
  json::Node security(std::string_view field) const {
    const json::Node own = spec_["securityContext"][field];
    return own ? own : c_.pod["spec"]["securityContext"][field];
  }

  const ContainerConfig& c_;
  const NodeFiles& files_;
  port::Disk& disk_;
  const std::string& uid_;
  const json::Node spec_;
  const std::string& sub_path_directory_;
  const ContainerDevices& devices_ = c_.facts.devices;
  grpc::Writer config_;
  std::string directory_;  // of this container, in the run directory
  CriContainerRequest request_;
};

Result<CriContainerRequest> CriContainerConfig::prepare() {
  const ProcessUser user = TRY(checked_user());
  const PodDirectories pod{files_.pod_directory(uid_), files_.pod_run_directory(uid_)};
  directory_ = TRY(prepare_container_directories(disk_, pod, c_.id));
  request_.id = c_.id;
  request_.has_terminal = spec_["tty"].boolean();
  add_process(c_.variables);
  std::vector<BindMount> mounts = TRY(binds());
  add_device_mounts(devices_, mounts);
  TRY(add_mounts(std::move(mounts)));
  add_devices();
  TRY(add_linux(user));
  TRY(charge_container_config(disk_, pod.run, c_.record.ns, c_.container.name(),
                              config_.bytes().size()));
  request_.config = config_.bytes();
  return std::move(request_);
}

// Only the runtime can read the image's accounts. A placeholder lets a user name pass, unless
// runAsNonRoot forbids one.
Result<ProcessUser> CriContainerConfig::checked_user() const {
  const bool is_name = !c_.image.user.empty() && !parse_unsigned(c_.image.user);
  return process_user(c_.pod, spec_, c_.image, {is_name ? c_.image.user + ":x:1:0" : "", {}});
}

void CriContainerConfig::add_process(const Variables& variables) {
  const std::string name(c_.container.name());
  config_.message(cri::ContainerConfig::kMetadata,
                  grpc::Writer()
                      .text(cri::ContainerMetadata::kName, name)
                      .number(cri::ContainerMetadata::kAttempt, c_.attempt));
  config_.message(cri::ContainerConfig::kImage,
                  grpc::Writer()
                      .text(cri::ImageSpec::kImage, c_.image.id)
                      .text(cri::ImageSpec::kUserSpecifiedImage, spec_["image"].string()));
  for (const json::Node word : spec_["command"])
    config_.item(cri::ContainerConfig::kCommand, expand(word.string(), variables));
  for (const json::Node word : spec_["args"])
    config_.item(cri::ContainerConfig::kArgs, expand(word.string(), variables));
  config_.text(cri::ContainerConfig::kWorkingDir, spec_["workingDir"].string());
  for (const auto& [key, value] : variables)
    config_.entry(cri::ContainerConfig::kEnvs, key, value);
  add_pod_labels(config_, cri::ContainerConfig::kLabels, c_.record, files_.run_directory);
  config_.entry(cri::ContainerConfig::kLabels, "io.kubernetes.container.name", name)
      .entry(cri::ContainerConfig::kLabels, kContainerLabel, c_.id);
  if (request_.has_terminal) config_.entry(cri::ContainerConfig::kLabels, kTerminalLabel, "true");
  config_.text(cri::ContainerConfig::kLogPath,
               join({name, "/", std::to_string(c_.attempt), ".log"}));  // below log_directory
  config_.flag(cri::ContainerConfig::kStdin, spec_["stdin"].boolean())
      .flag(cri::ContainerConfig::kStdinOnce, spec_["stdinOnce"].boolean());
  config_.flag(cri::ContainerConfig::kTty, request_.has_terminal);
}

Result<std::vector<BindMount>> CriContainerConfig::binds() {
  for (const json::Node mount : spec_["volumeMounts"]) {
    if (mount["recursiveReadOnly"].string() == "Enabled")
      return fail(Code::kBadRequest,
                  "recursiveReadOnly: Enabled is not supported with a CRI runtime");
  }
  std::vector<BindMount> all = c_.mounts;
  add_log_mount(files_, all);
  const std::string& target = c_.termination_message_path;
  if (target.empty()) return all;
  const std::string path = termination_path(files_, uid_, c_.id);
  TRY(create_termination_file(disk_, path));
  if (std::ranges::count(all, target, &BindMount::target) == 0) all.push_back({path, target});
  return all;
}

// The runtime orders them by depth.
Result<> CriContainerConfig::add_mounts(std::vector<BindMount> binds) {
  for (BindMount& bind : binds) {
    const bool is_own = bind.source.starts_with(files_.pod_directory(uid_)) ||
                        bind.source.starts_with(files_.pod_run_directory(uid_));
    if (!bind.sub_path.empty()) {
      if (bind.propagation == "rshared")
        return fail(Code::kBadRequest,
                    "a subPath with mountPropagation: Bidirectional is not supported with a CRI "
                    "runtime");
      std::string pin =
          join({sub_path_directory_, "/", c_.id, "/", std::to_string(request_.sub_paths.size())});
      request_.sub_paths.push_back({bind.source, bind.sub_path, pin});
      bind.source = std::move(pin);
    }
    grpc::Writer mount;
    mount.text(cri::Mount::kContainerPath, bind.target)
        .text(cri::Mount::kHostPath, bind.source)
        .flag(cri::Mount::kReadonly, bind.read_only);
    mount.flag(cri::Mount::kSelinuxRelabel, is_own && c_.facts.machine.selinux);
    mount.number(cri::Mount::kPropagation, bind.propagation == "rshared"  ? kBidirectional
                                           : bind.propagation == "rslave" ? kHostToContainer
                                                                          : kPrivateMount);
    config_.message(cri::ContainerConfig::kMounts, mount);
  }
  return {};
}

void CriContainerConfig::add_devices() {
  for (const ContainerDevices::Node& node : devices_.nodes) {
    config_.message(cri::ContainerConfig::kDevices,
                    grpc::Writer()
                        .text(cri::Device::kContainerPath, node.container_path)
                        .text(cri::Device::kHostPath, node.host_path)
                        .text(cri::Device::kPermissions, node.permissions));
  }
  for (const std::string& name : devices_.cdi.names)
    config_.message(cri::ContainerConfig::kCdiDevices,
                    grpc::Writer().text(cri::CdiDevice::kName, name));
  for (const auto& [key, value] : devices_.annotations)
    config_.entry(cri::ContainerConfig::kAnnotations, key, value);
}

Result<> CriContainerConfig::add_linux(const ProcessUser& user) {
  const CgroupLimits& limits = c_.limits;
  grpc::Writer resources;
  if (limits.cpu_limit_millis > 0) {
    resources.number(cri::ContainerResources::kCpuPeriod, kCpuPeriod);
    resources.number(cri::ContainerResources::kCpuQuota, cpu_quota(limits.cpu_limit_millis));
  }
  resources.number(cri::ContainerResources::kCpuShares, cpu_shares(limits.cpu_request_millis));
  resources.number(cri::ContainerResources::kMemoryLimitInBytes, limits.memory_bytes);
  resources.number(cri::ContainerResources::kOomScoreAdj, c_.oom_score_adjust);
  for (const auto& [name, value] : unified_settings(limits, c_.facts.cgroup_features))
    resources.entry(cri::ContainerResources::kUnified, name, value);
  if (c_.facts.cgroup_features.swap)
    resources.number(cri::ContainerResources::kMemorySwapLimitInBytes, limits.memory_bytes);
  const grpc::Writer context = TRY(security_context(user));
  config_.message(cri::ContainerConfig::kLinux,
                  grpc::Writer()
                      .message(cri::LinuxContainerConfig::kResources, resources)
                      .message(cri::LinuxContainerConfig::kSecurityContext, context));
  return {};
}

Result<grpc::Writer> CriContainerConfig::security_context(const ProcessUser& user) const {
  const Confinement confinement =
      confinement_of(spec_, c_.facts.machine.capabilities, c_.facts.machine.has_secret_cmdline);
  grpc::Writer capabilities;
  for (const std::string_view name : confinement.capabilities)
    capabilities.item(cri::Capability::kAddCapabilities, name);
  const std::string target = TRY(target_id());
  grpc::Writer context;
  context.message(cri::ContainerSecurityContext::kCapabilities,
                  capabilities.item(cri::Capability::kDropCapabilities,
                                    "ALL"));  // added, after all are dropped
  context.flag(cri::ContainerSecurityContext::kPrivileged, confinement.privileged);
  context.message(cri::ContainerSecurityContext::kNamespaceOptions,
                  namespace_options(c_.pod, target));
  if (security("seLinuxOptions"))
    context.message(cri::ContainerSecurityContext::kSelinuxOptions,
                    selinux_options(security("seLinuxOptions")));
  add_user(context, user);
  context.flag(cri::ContainerSecurityContext::kReadonlyRootfs, confinement.read_only_root);
  context.flag(cri::ContainerSecurityContext::kNoNewPrivs, confinement.no_new_privileges);
  for (const std::string_view path : confinement.masked_paths)
    context.item(cri::ContainerSecurityContext::kMaskedPaths, path);
  for (const std::string_view path : confinement.read_only_paths)
    context.item(cri::ContainerSecurityContext::kReadonlyPaths, path);
  TRY(add_profiles(context));
  return context;
}

// The image's USER is named, too: containerd looks up the groups of no other user.
void CriContainerConfig::add_user(grpc::Writer& context, const ProcessUser& user) const {
  const bool has_group = static_cast<bool>(security("runAsGroup"));
  const bool is_name = !c_.image.user.empty() && !parse_unsigned(c_.image.user);
  if (security("runAsUser") || !is_name)
    context.message(cri::ContainerSecurityContext::kRunAsUser,
                    grpc::Writer().number(cri::Wrapper::kValue, user.uid));
  else
    context.text(cri::ContainerSecurityContext::kRunAsUsername, c_.image.user);
  if (has_group)
    context.message(cri::ContainerSecurityContext::kRunAsGroup,
                    grpc::Writer().number(cri::Wrapper::kValue, user.gid));
  context.packed(cri::ContainerSecurityContext::kSupplementalGroups,
                 {user.groups.begin(), user.groups.end()});
  context.flag(cri::ContainerSecurityContext::kSupplementalGroupsPolicy,
               security("supplementalGroupsPolicy").string() == "Strict");
}

Result<> CriContainerConfig::add_profiles(grpc::Writer& context) const {
  const json::Node seccomp = seccomp_profile(c_.pod, spec_);
  const std::string path = directory_ + "/seccomp.json";
  if (!c_.seccomp.empty()) TRY(disk_.write_file(path, c_.seccomp, 0600));
  context.message(cri::ContainerSecurityContext::kSeccomp, security_profile(seccomp, path));
  if (const json::Node app_armor = security("appArmorProfile"))
    context.message(cri::ContainerSecurityContext::kApparmor,
                    security_profile(app_armor, app_armor["localhostProfile"].string()));
  return {};
}

Result<std::string> CriContainerConfig::target_id() const {
  const std::string_view name = spec_["targetContainerName"].string();
  if (name.empty()) return std::string();
  const ContainerState* target = c_.record.find(name);
  if (target == nullptr || target->run != RunState::kRunning)
    return fail(Code::kUnavailable, join({"container \"", name, "\" is not running"}));
  return target->runtime_id.substr(target->runtime_id.rfind('/') + 1);
}

}  // namespace

Result<PreparedContainer> PendingCriContainer::prepare(const ContainerConfig& config) {
  if (ignores_cdi_ && !config.facts.devices.cdi.names.empty())
    return fail(Code::kBadRequest,
                "CDI devices need containerd 1.7 or later with enable_cdi = true");
  request_ = TRY(CriContainerConfig(config, sub_path_directory_).prepare());
  return PreparedContainer{};
}

}  // namespace coracle::node
