// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/nfs.h"

#include "base/bytes.h"
#include "base/ip.h"

namespace coracle::node {

port::NfsShare nfs_share(const VolumeSource& source) {
  const json::Node spec = source.spec();
  const json::Node nfs = spec["nfs"];
  const std::string_view server = nfs["server"].string();
  const std::optional<Ip> address = parse_ip(server);
  std::string options;
  for (const json::Node option : spec["mountOptions"])
    options += join({option.string(), ","});
  if (address) options += join({"addr=", server, ","});  // mount(8) then needs no helper
  options += source.is_read_only() || has_word(options, ',', "ro") ? "ro" : "rw";
  const bool bracketed = address && address->is_ip6();
  return {join({bracketed ? "[" : "", server, bracketed ? "]:" : ":", nfs["path"].string()}),
          std::move(options)};
}

// BusyBox's mount puts the server among the options, and helpers take a leading '-' for a flag.
Result<> check_nfs_source(const std::string& source) {
  const std::string server = source.substr(0, source.find(":/"));
  if (server.empty() || server[0] == '-' || server.find_first_of(",/#= \t\n") != std::string::npos)
    return fail(Code::kBadRequest,
                join({"\"", source, "\" is not an NFS server and an absolute path"}));
  return {};
}

Result<VolumeLocation> locate_nfs(const VolumeContext& context, const VolumeSource& source) {
  port::NfsShare share = nfs_share(source);
  VolumeLocation location{join({context.run_directory, "/nfs/", source.volume["name"].string()})};
  location.remote_mount = {"nfs", std::move(share.source), location.path, std::move(share.options)};
  return location;
}

Result<> prepare_nfs(const VolumeContext& context,
                     const VolumeSource&,
                     const VolumeLocation& location) {
  TRY(check_nfs_source(location.remote_mount->source));
  return context.disk.make_directories(location.path, 0700);
}

}  // namespace coracle::node
