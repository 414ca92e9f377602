// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/app_armor.h"

#include "base/bytes.h"
#include "base/search.h"

namespace coracle::node {
namespace {

constexpr std::string_view kDefaultAppArmorName = "coracle-default";
// Allows all but mounts, signals to other profiles, and the files that control the node's kernel.
constexpr std::string_view kDefaultAppArmorRules = R"( flags=(attach_disconnected,mediate_deleted) {
  capability,
  file,
  network,
  umount,
  signal (receive),
  signal (send) peer=@{profile_name},
  ptrace (read,trace) peer=@{profile_name},
  ptrace (readby,tracedby),
  deny mount,
  deny /proc/{kcore,kmem,mem,sysrq-trigger} rwklx,
  deny /proc/sys/{abi,debug,dev,fs,user,vm}/** w,
  deny /proc/sys/kernel/{[^s],s[^h],sh[^m]}** w,
  deny /sys/{block,bus,class,dev,devices,kernel,module,power}/** wklx,
  deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rwklx,
}
)";

}  // namespace

Result<std::string> prepare_app_armor(port::Disk& disk,
                                      json::Node pod,
                                      json::Node container,
                                      const std::string& directory,
                                      std::vector<port::SandboxMount>& steps) {
  const json::Node own = container["securityContext"]["appArmorProfile"];
  const json::Node profile = own ? own : pod["spec"]["securityContext"]["appArmorProfile"];
  const std::string_view type = profile["type"].string("Unconfined");
  const bool is_default = type == "RuntimeDefault";
  if (type == "Unconfined" || (is_default && container["securityContext"]["privileged"].boolean()))
    return std::string();
  const Result<std::string> enabled = disk.read_file("/sys/module/apparmor/parameters/enabled", 16);
  if (!enabled || !enabled->starts_with('Y'))
    return fail(Code::kUnavailable,
                "Cannot enforce appArmorProfile: AppArmor is not enabled on the host");
  std::string name(is_default ? kDefaultAppArmorName : profile["localhostProfile"].string());
  const Result<std::string> loaded = disk.read_file("/sys/kernel/security/apparmor/profiles");
  if (loaded && contains("\n" + *loaded, join({"\n", name, " ("}))) return name;
  if (is_default) {
    const std::string path = directory + "/apparmor";
    TRY(disk.write_file(path, join({"profile ", name, kDefaultAppArmorRules}), 0600));
    steps.push_back({"apparmor", path, {}, {}});
  } else if (loaded) {  // without securityfs, the runtime finds that out
    return fail(Code::kNotFound,
                join({"AppArmor profile \"", name, "\" is not loaded on the node"}));
  }
  return name;
}

}  // namespace coracle::node
