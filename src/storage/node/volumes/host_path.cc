// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/host_path.h"

#include <array>

#include "base/bytes.h"

namespace coracle::node {
namespace {

struct HostPathType {
  std::string_view name;
  port::FileType type;
  std::string_view what;
};
constexpr std::array<HostPathType, 5> kHostPathTypes = {{
    {"Directory", port::FileType::kDirectory, "a directory"},
    {"File", port::FileType::kFile, "a file"},
    {"Socket", port::FileType::kSocket, "a socket file"},
    {"CharDevice", port::FileType::kCharacterDevice, "a character device"},
    {"BlockDevice", port::FileType::kBlockDevice, "a block device"},
}};

}  // namespace

Result<VolumeLocation> locate_host_path(const VolumeContext& context, const VolumeSource& source) {
  return VolumeLocation{translate_kubelet_path(source.spec()["hostPath"]["path"].string(),
                                               context.kubelet_directory)};
}

Result<> prepare_host_path(const VolumeContext& context,
                           const VolumeSource& source,
                           const VolumeLocation& location) {
  const json::Node host_path = source.spec()["hostPath"];
  if (is_kubelet_path(host_path["path"].string()))
    TRY(make_kubelet_directories(context.disk, context.kubelet_directory));
  const std::string& path = location.path;
  const std::string_view type = host_path["type"].string();
  const bool may_create = type.empty() || type.ends_with("OrCreate");
  const Result<port::FileStat> found = context.disk.stat(path);
  if (!found && may_create) {
    if (type == "FileOrCreate") return context.disk.write_file(path, {}, 0644);
    return context.disk.make_directories(path, 0755);  // for no type, container runtimes do that
  }
  if (type.empty()) return {};
  const std::string_view base = may_create ? type.substr(0, type.size() - 8) : type;
  for (const HostPathType& row : kHostPathTypes) {
    if (row.name != base) continue;
    if (found && found->type == row.type) return {};
    return fail(Code::kBadRequest,
                join({"hostPath type check failed: ", path, " is not ", row.what}));
  }
  return fail(Code::kBadRequest, join({"hostPath type \"", type, "\" is not supported"}));
}

}  // namespace coracle::node
