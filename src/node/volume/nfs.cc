// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/volume/nfs.h"

#include "base/bytes.h"
#include "base/ip.h"
#include "node/volume/claims.h"

namespace coracle::node {

std::optional<NfsVolume> nfs_volume(const VolumeContext& context, json::Node volume) {
  json::Tree tree;
  json::Node spec = volume;
  if (is_claim(volume)) {
    const Result<json::Node> found = claimed_volume(context.state, context.pod, volume, tree);
    spec = found ? (*found)["spec"] : json::Node();
  }
  const json::Node nfs = spec["nfs"];
  if (!nfs) return std::nullopt;
  const bool read_only =
      nfs["readOnly"].boolean() || volume["persistentVolumeClaim"]["readOnly"].boolean();
  const std::string_view server = nfs["server"].string();
  const std::optional<Ip> address = parse_ip(server);
  std::string options;
  for (const json::Node option : spec["mountOptions"])
    options += join({option.string(), ","});
  if (address) options += join({"addr=", server, ","});  // mount(8) then needs no helper
  options += read_only || has_word(options, ',', "ro") ? "ro" : "rw";
  const bool bracketed = address && address->is_ip6();
  return NfsVolume{
      {"nfs", join({bracketed ? "[" : "", server, bracketed ? "]:" : ":", nfs["path"].string()}),
       join({context.run_directory, "/nfs/", volume["name"].string()}), std::move(options)},
      read_only};
}

// BusyBox's mount puts the server among the options, and helpers take a leading '-' for a flag.
Result<> prepare_nfs(const VolumeContext& context, const NfsVolume& volume) {
  const std::string& source = volume.mount.source;
  const std::string server = source.substr(0, source.find(":/"));
  if (server.empty() || server[0] == '-' || server.find_first_of(",/#= \t\n") != std::string::npos)
    return fail(Code::kBadRequest,
                join({"\"", source, "\" is not an NFS server and an absolute path"}));
  return context.disk.make_directories(volume.mount.target, 0700);
}

std::vector<port::SandboxMount> nfs_mounts(const VolumeContext& context) {
  std::vector<port::SandboxMount> mounts;
  for (const json::Node volume : context.pod["spec"]["volumes"]) {
    if (std::optional<NfsVolume> nfs = nfs_volume(context, volume))
      mounts.push_back(std::move(nfs->mount));
  }
  return mounts;
}

}  // namespace coracle::node
