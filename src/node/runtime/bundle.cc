// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/bundle.h"

#include <algorithm>
#include <array>
#include <limits>
#include <string_view>

#include "api/pod/pod_amounts.h"
#include "api/quantity.h"
#include "api/quarantine/quarantine.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "json/writer.h"
#include "node/api/spec.h"
#include "node/api/sysctls.h"
#include "node/runtime/bundle_devices.h"
#include "node/runtime/confinement.h"
#include "node/runtime/seccomp.h"
#include "node/runtime/user_namespace.h"

namespace coracle::node {

namespace {

struct BaseMount {
  std::string_view target;
  std::string_view type;
  std::string_view options;  // comma-separated
};
constexpr std::array<BaseMount, 6> kBaseMounts = {{
    {"/proc", "proc", "nosuid,noexec,nodev"},
    {"/dev", "tmpfs", "nosuid,strictatime,mode=755,size=65536k"},
    {"/dev/pts", "devpts", "nosuid,noexec,newinstance,ptmxmode=0666,mode=0620,gid=5"},
    {"/dev/mqueue", "mqueue", "nosuid,noexec,nodev"},
    {"/sys", "sysfs", "nosuid,noexec,nodev,ro"},
    {"/sys/fs/cgroup", "cgroup", "nosuid,noexec,nodev,relatime,ro"},
}};

using Strings = std::vector<std::string>;

bool has_volume_at(json::Node container, std::string_view path) {
  for (const json::Node mount : container["volumeMounts"]) {
    if (mount["mountPath"].string() == path) return true;
  }
  return false;
}

class Config {
 public:
  explicit Config(const Bundle& bundle)
      : b_(bundle),
        out_(text_),
        security_(bundle.container["securityContext"]),
        confinement_(confinement_of(bundle.container, bundle.capabilities, bundle.hides_cmdline)) {}
  std::string write();

 private:
  void process();
  void capabilities();
  void selinux_label();
  void mounts();
  void mount(std::string_view target,
             std::string_view type,
             std::string_view source,
             const Strings& options);
  void linux_part();
  void root_propagation();
  void devices();
  void namespaces();
  void id_mappings();
  void resources();
  void sysctls();
  void seccomp();
  void list(std::string_view name, const Strings& items);
  bool privileged() const { return confinement_.privileged; }
  json::Node pod_security() const { return b_.pod["spec"]["securityContext"]; }

  const Bundle& b_;
  std::string text_;
  json::Writer out_;
  json::Node security_;
  Confinement confinement_;
};

std::string Config::write() {
  out_.begin_object();
  out_.member("ociVersion", "1.0.2");
  process();
  out_.key("root");
  out_.begin_object();
  out_.member("path", std::string_view(b_.root));
  out_.member("readonly", confinement_.read_only_root && !b_.hook_protects_root);
  out_.end_object();
  mounts();
  if (!b_.hooks.empty()) {
    out_.key("hooks");
    out_.raw(b_.hooks);
  }
  linux_part();
  out_.end_object();
  return std::move(text_);
}

void Config::list(std::string_view name, const Strings& items) {
  out_.key(name);
  out_.begin_array();
  for (const std::string& item : items)
    out_.value(std::string_view(item));
  out_.end_array();
}

void Config::process() {
  out_.key("process");
  out_.begin_object();
  out_.member("terminal", b_.container["tty"].boolean());
  out_.key("user");
  out_.begin_object();
  out_.member("uid", int64_t{b_.user.uid});
  out_.member("gid", int64_t{b_.user.gid});
  out_.key("additionalGids");
  out_.begin_array();
  out_.value(int64_t{b_.user.gid});  // or a set-group-ID program would drop it
  for (const uint32_t group : b_.user.groups) {
    if (group != b_.user.gid) out_.value(int64_t{group});
  }
  out_.end_array();
  out_.end_object();
  list("args", b_.arguments);
  list("env", b_.environment);
  std::string_view directory = b_.container["workingDir"].string(b_.image.work_directory);
  out_.member("cwd", directory.empty() ? std::string_view("/") : directory);
  capabilities();
  out_.member("noNewPrivileges", confinement_.no_new_privileges);
  selinux_label();
  if (!b_.app_armor.empty()) out_.member("apparmorProfile", std::string_view(b_.app_armor));
  out_.member("oomScoreAdj", b_.oom_score_adjust);
  out_.end_object();
}

// Means nothing to a kernel without SELinux. Parts that nobody has set are those of
// container-selinux.
void Config::selinux_label() {
  const json::Node own = security_["seLinuxOptions"];
  const json::Node options = own ? own : pod_security()["seLinuxOptions"];
  if (!b_.selinux || !options) return;
  const std::string label =
      join({options["user"].string("system_u"), ":", options["role"].string("system_r"), ":",
            options["type"].string("container_t"), ":", options["level"].string("s0")});
  out_.member("selinuxLabel", std::string_view(label));
}

void Config::capabilities() {
  Strings held;
  for (const std::string_view name : confinement_.capabilities)
    held.push_back(join({"CAP_", name}));
  out_.key("capabilities");
  out_.begin_object();
  for (const std::string_view set : {"bounding", "effective", "permitted"})
    list(set, held);
  out_.end_object();
}

void Config::mount(std::string_view target,
                   std::string_view type,
                   std::string_view source,
                   const Strings& options) {
  out_.begin_object();
  out_.member("destination", target);
  out_.member("type", type);
  out_.member("source", source);
  list("options", options);
  out_.end_object();
}

void Config::mounts() {
  out_.key("mounts");
  out_.begin_array();
  for (const BaseMount& base : kBaseMounts) {
    Strings options;
    for (const std::string_view option : split(base.options, ',')) {
      const bool writable = privileged() && option == "ro";
      options.emplace_back(writable ? "rw" : option);
    }
    mount(base.target, base.type, base.type, options);
  }
  for (const BindMount& bind : b_.binds) {
    const bool is_pod_file = !has_volume_at(b_.container, bind.target);
    const bool read_only =
        bind.read_only || (is_pod_file && is_read_only_pod_file(b_.container, bind.target));
    Strings options = {"rbind", bind.propagation, read_only ? "ro" : "rw"};
    if (is_pod_file && bind.target == "/dev/shm" && !b_.pod["spec"]["hostIPC"].boolean())
      options.insert(options.end(), {"nosuid", "nodev", "noexec"});
    if (bind.recursive_read_only) options.emplace_back("rro");
    if (!bind.cdi_type.empty()) options.clear();
    for (const std::string_view flag : split(bind.restrictions, ',')) {
      if (!flag.empty()) options.emplace_back(flag);
    }
    mount(bind.target, bind.cdi_type.empty() ? "bind" : bind.cdi_type, bind.source, options);
  }
  out_.end_array();
}

void Config::linux_part() {
  out_.key("linux");
  out_.begin_object();
  out_.member("cgroupsPath", std::string_view(b_.cgroup_path));
  root_propagation();
  devices();
  namespaces();
  id_mappings();
  resources();
  sysctls();
  if (!confinement_.masked_paths.empty()) {
    list("maskedPaths", {confinement_.masked_paths.begin(), confinement_.masked_paths.end()});
    list("readonlyPaths",
         {confinement_.read_only_paths.begin(), confinement_.read_only_paths.end()});
  }
  seccomp();
  out_.end_object();
}

// A private root would cut off every mount of the container from its source.
void Config::root_propagation() {
  for (const std::string_view propagation : {"rshared", "rslave"}) {
    const auto has = [propagation](const BindMount& bind) {
      return bind.propagation == propagation;
    };
    if (std::ranges::any_of(b_.binds, has)) return out_.member("rootfsPropagation", propagation);
  }
}

void Config::devices() {
  out_.key("devices");
  out_.begin_array();
  for (const Device& device : b_.devices) {
    out_.begin_object();
    out_.member("path", std::string_view(device.path));
    out_.member("type", device.node.type == port::FileType::kBlockDevice ? "b" : "c");
    out_.member("major", int64_t{device.node.device_major});
    out_.member("minor", int64_t{device.node.device_minor});
    out_.member("fileMode", int64_t{device.node.mode});
    out_.member("uid", int64_t{device.node.uid});
    out_.member("gid", int64_t{device.node.gid});
    out_.end_object();
  }
  out_.end_array();
}

// Network, uts and ipc are inherited: the shim that starts the container holds the pod's. Only when
// the pod sets sysctls are network and ipc named, because the runtime refuses sysctls of namespaces
// that it does not know of.
void Config::namespaces() {
  out_.key("namespaces");
  out_.begin_array();
  for (const std::string_view type : {"mount", "pid", "cgroup"}) {
    if (type == "cgroup" && (!b_.cgroup_features.unified || privileged())) continue;
    if (type == "pid" && b_.pod["spec"]["hostPID"].boolean()) continue;
    out_.begin_object();
    out_.member("type", type);
    if (type == "pid" && b_.target_pid > 0)
      out_.member("path",
                  std::string_view(join({"/proc/", std::to_string(b_.target_pid), "/ns/pid"})));
    out_.end_object();
  }
  const bool names_all = pod_security()["sysctls"].size() > 0;
  for (const std::string_view type : {"network", "ipc"}) {
    if (!names_all || (type == "network" && b_.pod["spec"]["hostNetwork"].boolean())) continue;
    out_.begin_object();
    out_.member("type", type);
    out_.member("path", std::string_view(join({"/proc/", std::to_string(b_.sandbox_pid), "/ns/",
                                               type == "network" ? "net" : type})));
    out_.end_object();
  }
  if (b_.first_host_id > 0) {
    out_.begin_object();
    out_.member("type", "user");
    out_.member("path", std::string_view(user_namespace_path(b_.sandbox_pid)));
    out_.end_object();
  }
  out_.end_array();
}

void Config::id_mappings() {
  if (b_.first_host_id == 0) return;
  for (const std::string_view name : {"uidMappings", "gidMappings"}) {
    out_.key(name);
    out_.raw(join({R"([{"containerID":0,"hostID":)", std::to_string(b_.first_host_id),
                   R"(,"size":)", std::to_string(kIdsPerPod), "}]"}));
  }
}

void Config::resources() {
  const CgroupLimits wanted = container_limits(b_.pod, b_.container);
  out_.key("resources");
  out_.begin_object();
  out_.key("devices");
  out_.begin_array();
  out_.begin_object();
  out_.member("allow", privileged());
  out_.member("access", "rwm");
  out_.end_object();
  write_device_rules(b_.devices, out_);
  // runc allows /dev/net/tun, and VPN clients rely on it. It is of no use without this capability.
  if (std::ranges::count(confinement_.capabilities, "NET_ADMIN") > 0)
    out_.raw(R"({"allow":true,"type":"c","major":10,"minor":200,"access":"rwm"})");
  out_.end_array();
  if (wanted.memory_bytes > 0) {
    out_.key("memory");
    out_.begin_object();
    out_.member("limit", wanted.memory_bytes);
    if (b_.cgroup_features.swap) out_.member("swap", wanted.memory_bytes);  // memory and swap
    out_.end_object();
  }
  out_.key("cpu");
  out_.begin_object();
  out_.member("shares", cpu_shares(wanted.cpu_request_millis));
  if (wanted.cpu_limit_millis > 0) {
    out_.member("quota", cpu_quota(wanted.cpu_limit_millis));
    out_.member("period", kCpuPeriod);
  }
  out_.end_object();
  if (b_.cgroup_features.unified) {
    out_.key("unified");
    out_.begin_object();
    for (const auto& [name, value] : unified_settings(wanted, b_.cgroup_features))
      out_.member(name, std::string_view(value));
    out_.end_object();
  }
  out_.key("pids");
  out_.begin_object();
  out_.member("limit", static_cast<int64_t>(limits::kPidsPerPodMax));
  out_.end_object();
  out_.end_object();
}

void Config::sysctls() {
  const json::Node list = pod_security()["sysctls"];
  if (list.size() == 0) return;
  out_.key("sysctl");
  out_.begin_object();
  for (const json::Node sysctl : list)
    out_.member(dotted_sysctl(sysctl["name"].string()), sysctl["value"].string());
  out_.end_object();
}

void Config::seccomp() {
  if (!has_seccomp_filter(b_.pod, b_.container)) return;
  out_.key("seccomp");
  out_.raw(b_.seccomp.empty() ? default_seccomp(confinement_.capabilities) : b_.seccomp);
}

// Each container's share of the memory that only spec.resources requests.
int64_t shared_memory_request(json::Node pod) {
  const json::Node spec = pod["spec"];
  const int64_t of_pod =
      resource_amount("memory", spec["resources"]["requests"]["memory"].string());
  if (of_pod == 0) return 0;
  const int64_t rest =
      of_pod - api::containers_amount(spec, "requests", "memory", api::quantity_value);
  return std::max<int64_t>(rest, 0) /
         static_cast<int64_t>(spec["containers"].size() + spec["initContainers"].size());
}

int64_t memory_request(json::Node container) {
  const json::Node resources = container["resources"];
  return api::quantity_value(
             resources["requests"]["memory"].string(resources["limits"]["memory"].string()))
      .value_or(0);
}

// A sidecar counts at least as the smallest main container, so that it is not killed before all.
int64_t counted_memory_request(json::Node pod, json::Node container) {
  int64_t smallest = std::numeric_limits<int64_t>::max();
  bool is_sidecar = false;
  for (const ContainerSpec& each : containers_of(pod)) {
    if (each.name() == container["name"].string()) is_sidecar = each.sidecar;
    if (!each.init && !each.ephemeral) smallest = std::min(smallest, memory_request(each.node));
  }
  return std::max(memory_request(container), is_sidecar ? smallest : 0);
}

}  // namespace

std::string oci_config(const Bundle& bundle) {
  const json::Node metadata = bundle.pod["metadata"];
  const api::ObjectWork work("kubelet", metadata["namespace"].string(), metadata["name"].string());
  return Config(bundle).write();
}

bool is_read_only_pod_file(json::Node container, std::string_view path) {
  return container["securityContext"]["readOnlyRootFilesystem"].boolean() &&
         (path == "/etc/hostname" || path == "/etc/resolv.conf");
}

bool has_seccomp_filter(json::Node pod, json::Node container) {
  return static_cast<bool>(seccomp_profile(pod, container));
}

int64_t oom_score_adjust(json::Node pod,
                         json::Node container,
                         int64_t memory_capacity,
                         int64_t own) {
  const Qos qos = qos_of(pod);
  int64_t score = 1000;
  if (qos == Qos::kGuaranteed ||
      pod["spec"]["priorityClassName"].string() == "system-node-critical") {
    score = -997;
  } else if (qos == Qos::kBurstable) {  // upstream pkg/kubelet/qos/policy.go
    const int64_t bytes =
        api::capped_sum(counted_memory_request(pod, container), shared_memory_request(pod));
    const double share =
        memory_capacity > 0 ? static_cast<double>(bytes) / static_cast<double>(memory_capacity) : 0;
    score = std::clamp<int64_t>(1000 - static_cast<int64_t>(1000 * share), 3, 999);
  }
  return std::max(score, own);
}

}  // namespace coracle::node
