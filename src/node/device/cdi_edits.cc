// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/cdi_edits.h"

#include "base/bytes.h"
#include "json/strict.h"

namespace coracle::node {

namespace {

constexpr size_t kCdiEditsMax = 4096;  // of one container

Error invalid_edit(std::string_view what, json::Node value, std::string_view expected) {
  return fail(Code::kBadRequest, join({"invalid ", what, " \"", value.string().substr(0, 256),
                                       "\": expected ", expected}));
}

Result<> check_cdi_path(json::Node object, std::string_view field) {
  if (object[field].string().starts_with('/')) return {};
  return invalid_edit(field, object[field], "an absolute path");
}

Result<> check_cdi_variables(json::Node list) {
  for (const json::Node each : list) {
    const size_t equals = each.string().find('=');
    if (equals == 0 || equals == std::string_view::npos)
      return invalid_edit("env", each, "NAME=VALUE");
  }
  return {};
}

// The host's file supplies what the edit leaves out.
Result<port::FileStat> cdi_node_stat(port::Disk& disk, json::Node edit, const std::string& path) {
  using port::FileType;
  const std::string_view type = edit["type"].string();
  if (!type.empty() && !has_word("b c u", ' ', type))
    return invalid_edit("type", edit["type"], "b, c or u");
  const bool has_number = edit["major"].integer() != 0;
  port::FileStat stat;
  stat.type = type == "b" ? FileType::kBlockDevice : FileType::kCharacterDevice;
  stat.mode = 0666;
  if (type.empty() || !has_number) {
    const port::FileStat host = TRY(disk.stat(path));
    if (host.type != stat.type && !(type.empty() && host.type == FileType::kBlockDevice))
      return fail(Code::kBadRequest, path + " is not a device file of the expected type");
    stat = host;
  }
  if (has_number) {
    stat.device_major = static_cast<uint32_t>(edit["major"].integer());
    stat.device_minor = static_cast<uint32_t>(edit["minor"].integer());
  }
  stat.mode = static_cast<uint32_t>(edit["fileMode"].integer(stat.mode)) & 0777;
  return stat;
}

Result<> add_cdi_node(port::Disk& disk, json::Node edit, ContainerDevices& devices) {
  TRY(json::check_fields(
      edit, "path:s hostPath:s type:s major:u minor:u fileMode:u permissions:s uid:u gid:u"));
  TRY(check_cdi_path(edit, "path"));
  ContainerDevices::Node node;
  node.container_path = edit["path"].string();
  node.host_path = edit["hostPath"].string();
  if (node.host_path.empty()) node.host_path = node.container_path;
  node.permissions = edit["permissions"].string();
  if (node.permissions.empty()) node.permissions = "rwm";
  if (node.permissions == "none") node.permissions.clear();
  if (node.permissions.find_first_not_of("rwm") != std::string::npos)
    return invalid_edit("permissions", edit["permissions"], "r, w and m, or none");
  node.stat = TRY(cdi_node_stat(disk, edit, node.host_path));
  node.stat.uid = static_cast<uint32_t>(edit["uid"].integer(devices.cdi.uid));
  node.stat.gid = static_cast<uint32_t>(edit["gid"].integer(devices.cdi.gid));
  devices.nodes.push_back(std::move(node));
  return {};
}

Result<> add_cdi_mount(port::Disk& disk, json::Node edit, ContainerDevices& devices) {
  TRY(json::check_fields(edit, "hostPath:s containerPath:s type:s options:S"));
  TRY(check_cdi_path(edit, "containerPath"));
  ContainerDevices::Mount mount{std::string(edit["hostPath"].string()),
                                std::string(edit["containerPath"].string())};
  mount.type = edit["type"].string();
  for (const json::Node option : edit["options"]) {
    if (option.string() == "bind" || option.string() == "rbind") mount.type = "bind";
    mount.options += join({option.string(), ","});
  }
  if (mount.type.empty()) mount.type = "bind";
  if (mount.type == "bind") {
    TRY(check_cdi_path(edit, "hostPath"));
    TRY(disk.stat(mount.host_path));
  }
  devices.cdi.mounts.push_back(std::move(mount));
  return {};
}

// Without its name, it is a hook of the OCI runtime specification.
Result<> add_cdi_hook(port::Disk& disk, json::Node edit, ContainerDevices& devices) {
  TRY(json::check_fields(edit, "hookName:s path:s args:S env:S timeout:u"));
  const std::string_view stage = edit["hookName"].string();
  if (stage.empty() || !has_word(kOciHookStages, ' ', stage))
    return invalid_edit("hookName", edit["hookName"], kOciHookStages);
  TRY(check_cdi_path(edit, "path"));
  TRY(check_cdi_variables(edit["env"]));
  if (stage != "startContainer") TRY(disk.stat(std::string(edit["path"].string())));
  json::Tree tree;
  const json::Node hook = tree.make_object();
  for (const json::Node member : edit) {
    if (member.key() != "hookName" && !member.is_null()) hook.set(member.key(), member);
  }
  if (hook["args"].size() == 0) hook.array("args").append(edit["path"]);
  devices.cdi.hooks.emplace_back(stage, json::write(hook));
  return {};
}

}  // namespace

Result<> add_cdi_edits(port::Disk& disk, json::Node edits, ContainerDevices& devices) {
  TRY(json::check_fields(edits, "env:S deviceNodes:O mounts:O hooks:O additionalGids:U"));
  ContainerDevices::Cdi& cdi = devices.cdi;
  size_t count = devices.nodes.size() + cdi.environment.size() + cdi.mounts.size() +
                 cdi.hooks.size() + cdi.groups.size();
  for (const json::Node list : edits)
    count += list.size();
  if (count > kCdiEditsMax) return fail(Code::kTooLarge, "the limit is 4096 edits for a container");
  TRY(check_cdi_variables(edits["env"]));
  for (const json::Node each : edits["env"])
    cdi.environment.emplace_back(each.string());
  for (const json::Node each : edits["deviceNodes"])
    TRY(add_cdi_node(disk, each, devices));
  for (const json::Node each : edits["mounts"])
    TRY(add_cdi_mount(disk, each, devices));
  for (const json::Node each : edits["hooks"])
    TRY(add_cdi_hook(disk, each, devices));
  for (const json::Node each : edits["additionalGids"]) {
    if (each.integer() != 0) cdi.groups.push_back(static_cast<uint32_t>(each.integer()));
  }
  return {};
}

}  // namespace coracle::node
