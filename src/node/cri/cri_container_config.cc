// SPDX-License-Identifier: GPL-2.0-or-later
// A container's ContainerConfig. Capabilities, masked paths and resources are taken from the OCI
// configuration that crun would get, so that both runtimes apply one set of rules. The runtime
// itself merges the image's command, environment and accounts.
#include <algorithm>

#include "node/cri/cri_messages.h"
#include "node/cri/cri_pod.h"
#include "node/cri/cri_runtime.h"
#include "node/device/bundle_devices.h"
#include "node/log_links.h"
#include "node/runtime/bundle.h"
#include "node/runtime/run_directory.h"
#include "node/runtime/run_share.h"
#include "node/runtime/seccomp.h"

namespace coracle::node {

namespace {

enum CriProfileType : uint8_t { kProfileDefault, kProfileUnconfined, kProfileLocalhost };

grpc::Writer security_profile(json::Node profile, std::string_view localhost_ref) {
  const std::string_view type = profile["type"].string();
  if (type == "Localhost")
    return grpc::Writer().number(1, kProfileLocalhost).text(2, localhost_ref);
  return grpc::Writer().number(1, type == "RuntimeDefault" ? kProfileDefault : kProfileUnconfined);
}

class CriContainerConfig {
 public:
  explicit CriContainerConfig(const StartContext& context)
      : c_(context),
        files_(context.files),
        disk_(context.files.disk),
        uid_(context.record.uid),
        spec_(context.container.node) {}
  Result<PreparedContainer> prepare();

 private:
  Result<ProcessUser> checked_user() const;
  Result<> add_process(const Variables& variables);
  Result<std::vector<BindMount>> binds(const VolumeContext& volumes, const Variables& variables);
  Result<> add_mounts(std::vector<BindMount> binds);
  void add_devices();
  Result<> add_linux(json::Node oci, const ProcessUser& user);
  Result<grpc::Writer> security_context(json::Node oci, const ProcessUser& user) const;
  void add_user(grpc::Writer& context, const ProcessUser& user) const;
  Result<> add_profiles(grpc::Writer& context) const;
  Result<std::string> target_id() const;
  json::Node security(std::string_view field) const {
    const json::Node own = spec_["securityContext"][field];
    return own ? own : c_.pod["spec"]["securityContext"][field];
  }

  const StartContext& c_;
  const NodeFiles& files_;
  port::Disk& disk_;
  const std::string& uid_;
  const json::Node spec_;
  const ContainerDevices& devices_ = c_.facts.devices;
  grpc::Writer config_;
  port::ContainerStart start_;
};

Result<PreparedContainer> CriContainerConfig::prepare() {
  VolumeContext volumes = c_.volumes;
  volumes.sandbox_pid = c_.facts.cri_pid;
  Variables variables = TRY(pod_variables(volumes.state, c_.pod, spec_, c_.place, &volumes));
  add_device_variables(devices_, variables);
  const ProcessUser user = TRY(checked_user());
  start_.id = c_.id;
  start_.terminal = spec_["tty"].boolean();
  start_.bundle =
      TRY(prepare_bundle_directory(disk_, {volumes.data_directory, volumes.run_directory}, c_.id));
  TRY(add_process(variables));
  std::vector<BindMount> mounts = TRY(binds(volumes, variables));
  add_device_mounts(devices_, mounts);
  TRY(add_mounts(std::move(mounts)));
  add_devices();
  const std::string oci =
      oci_config({.pod = c_.pod,
                  .container = spec_,
                  .image = c_.image,
                  .user = user,
                  .arguments = {},
                  .environment = {},
                  .binds = {},
                  .cgroup_path = {},
                  .oom_score_adjust = oom_score_adjust(c_.pod, spec_, c_.facts.machine.memory_bytes,
                                                       c_.facts.machine.own_oom_score),
                  .capabilities = c_.facts.machine.capabilities,
                  .cgroup_features = c_.facts.cgroup_features});
  json::Tree tree;
  const json::Node parsed = TRY(tree.parse(oci));
  TRY(add_linux(parsed, user));
  // joining_process() reads this file. Of its result, only the arguments reach the runtime.
  TRY(disk_.write_file(start_.bundle + "/config.json", R"({"process":{}})", 0600));
  TRY(charge_container_config(disk_, volumes.run_directory, c_.record.ns, c_.container.name(),
                              config_.bytes().size()));
  TRY(disk_.write_file(start_.bundle + kContainerConfigFile, config_.bytes(), 0600));
  return PreparedContainer{std::move(start_), {}};
}

// Only the runtime can read the image's accounts. A placeholder lets a user name pass, unless
// runAsNonRoot forbids one.
Result<ProcessUser> CriContainerConfig::checked_user() const {
  const bool is_name = !c_.image.user.empty() && !parse_unsigned(c_.image.user);
  return process_user(c_.pod, spec_, c_.image, {is_name ? c_.image.user + ":x:1:0" : "", {}});
}

Result<> CriContainerConfig::add_process(const Variables& variables) {
  const std::string name(c_.container.name());
  config_.message(1, grpc::Writer().text(1, name).number(2, c_.attempt));
  config_.message(2, grpc::Writer().text(1, c_.image.id).text(18, spec_["image"].string()));
  for (const json::Node word : spec_["command"])
    config_.item(3, expand(word.string(), variables));
  for (const json::Node word : spec_["args"])
    config_.item(4, expand(word.string(), variables));
  config_.text(5, spec_["workingDir"].string());
  for (const auto& [key, value] : variables)
    config_.entry(6, key, value);
  add_pod_labels(config_, 9, c_.record, files_.run_directory);
  config_.entry(9, "io.kubernetes.container.name", name).entry(9, kContainerLabel, c_.id);
  if (start_.terminal) config_.entry(9, kTerminalLabel, "true");
  config_.text(11, join({name, "/", std::to_string(c_.attempt), ".log"}));  // below log_directory
  config_.flag(12, spec_["stdin"].boolean()).flag(13, spec_["stdinOnce"].boolean());
  config_.flag(14, start_.terminal);
  const std::string log = log_path(files_, uid_, name, c_.attempt);
  return disk_.make_directories(log.substr(0, log.rfind('/')), 0755);
}

Result<std::vector<BindMount>> CriContainerConfig::binds(const VolumeContext& volumes,
                                                         const Variables& variables) {
  for (const json::Node mount : spec_["volumeMounts"]) {
    if (mount["recursiveReadOnly"].string() == "Enabled")
      return fail(Code::kBadRequest,
                  "recursiveReadOnly: Enabled is not supported with a CRI runtime");
  }
  std::vector<BindMount> all = TRY(container_volumes(volumes, spec_, variables));
  add_log_mount(files_, all);
  const auto add = [&](const std::string& source, std::string_view target) {
    if (std::ranges::find(all, target, &BindMount::target) == all.end())
      all.push_back({source, std::string(target), is_read_only_pod_file(spec_, target)});
  };
  for (const std::string_view file : {"/etc/hosts", "/etc/hostname", "/etc/resolv.conf"})
    add(TRY(pod_file_source(volumes, file.substr(file.rfind('/') + 1))), file);
  add(c_.pod["spec"]["hostIPC"].boolean() ? "/dev/shm" : shm_path(files_, uid_), "/dev/shm");
  const std::string_view message = spec_["terminationMessagePath"].string("/dev/termination-log");
  if (message.empty()) return all;
  const std::string path = termination_path(files_, uid_, c_.id);
  const size_t slash = path.rfind('/');
  TRY(disk_.make_directories(path.substr(0, slash), 0711));
  TRY(disk_.write_file(path, {}, 0666));
  const std::unique_ptr<port::Tree> directory = TRY(disk_.tree(path.substr(0, slash)));
  TRY(directory->set_mode(path.substr(slash + 1), 0666));  // whatever the umask is
  add(path, message);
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
      std::string pin = join(
          {c_.facts.cri_sub_path_directory, "/", c_.id, "/", std::to_string(start_.mounts.size())});
      start_.mounts.push_back({"subpath", bind.source, pin, bind.sub_path});
      bind.source = std::move(pin);
    }
    grpc::Writer mount;
    mount.text(1, bind.target).text(2, bind.source).flag(3, bind.read_only);
    mount.flag(4, is_own && c_.facts.machine.selinux);  // selinux_relabel
    mount.number(5, bind.propagation == "rshared" ? 2 : bind.propagation == "rslave" ? 1 : 0);
    config_.message(7, mount);
  }
  return {};
}

void CriContainerConfig::add_devices() {
  for (const ContainerDevices::Node& node : devices_.nodes) {
    config_.message(8, grpc::Writer()
                           .text(1, node.container_path)
                           .text(2, node.host_path)
                           .text(3, node.permissions));
  }
  for (const auto& [key, value] : devices_.annotations)
    config_.entry(10, key, value);
}

Result<> CriContainerConfig::add_linux(json::Node oci, const ProcessUser& user) {
  const json::Node limits = oci["linux"]["resources"];
  grpc::Writer resources;
  resources.number(1, limits["cpu"]["period"].integer())
      .number(2, limits["cpu"]["quota"].integer());
  resources.number(3, limits["cpu"]["shares"].integer());
  resources.number(4, limits["memory"]["limit"].integer());
  resources.number(5, oci["process"]["oomScoreAdj"].integer());
  for (const json::Node setting : limits["unified"])
    resources.entry(9, setting.key(), setting.string());
  resources.number(10, limits["memory"]["swap"].integer());
  const grpc::Writer context = TRY(security_context(oci, user));
  config_.message(15, grpc::Writer().message(1, resources).message(2, context));
  return {};
}

Result<grpc::Writer> CriContainerConfig::security_context(json::Node oci,
                                                          const ProcessUser& user) const {
  constexpr std::string_view kPrefix = "CAP_";
  grpc::Writer capabilities;
  for (const json::Node name : oci["process"]["capabilities"]["bounding"])
    capabilities.item(1, name.string().substr(kPrefix.size()));
  const std::string target = TRY(target_id());
  grpc::Writer context;
  context.message(1, capabilities.item(2, "ALL"));  // added, after all are dropped
  context.flag(2, spec_["securityContext"]["privileged"].boolean());
  context.message(3, namespace_options(c_.pod, target));
  if (security("seLinuxOptions")) context.message(4, selinux_options(security("seLinuxOptions")));
  add_user(context, user);
  context.flag(7, oci["root"]["readonly"].boolean());
  context.flag(11, oci["process"]["noNewPrivileges"].boolean());
  for (const json::Node path : oci["linux"]["maskedPaths"])
    context.item(13, path.string());
  for (const json::Node path : oci["linux"]["readonlyPaths"])
    context.item(14, path.string());
  TRY(add_profiles(context));
  return context;
}

// The image's USER is named, too: containerd looks up the groups of no other user.
void CriContainerConfig::add_user(grpc::Writer& context, const ProcessUser& user) const {
  const bool has_group = static_cast<bool>(security("runAsGroup"));
  const bool is_name = !c_.image.user.empty() && !parse_unsigned(c_.image.user);
  if (security("runAsUser") || !is_name)
    context.message(5, grpc::Writer().number(1, user.uid));
  else
    context.text(6, c_.image.user);
  if (has_group) context.message(12, grpc::Writer().number(1, user.gid));
  context.packed(8, {user.groups.begin(), user.groups.end()});
  context.flag(17, security("supplementalGroupsPolicy").string() == "Strict");
}

Result<> CriContainerConfig::add_profiles(grpc::Writer& context) const {
  const json::Node seccomp = seccomp_profile(c_.pod, spec_);
  const std::string path = start_.bundle + "/seccomp.json";
  if (seccomp["type"].string() == "Localhost") {
    const std::string text =
        TRY(localhost_seccomp(disk_, files_.data_directory, seccomp["localhostProfile"].string()));
    TRY(disk_.write_file(path, text, 0600));
  }
  context.message(15, security_profile(seccomp, path));
  if (const json::Node app_armor = security("appArmorProfile"))
    context.message(16, security_profile(app_armor, app_armor["localhostProfile"].string()));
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

Result<PreparedContainer> prepare_cri_container(const StartContext& context) {
  return CriContainerConfig(context).prepare();
}

}  // namespace coracle::node
