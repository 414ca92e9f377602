// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/startup/admin_kubeconfig.h"

#include <charconv>
#include <optional>
#include <tuple>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/startup/shared_kubeconfig.h"
#include "port/erase.h"

namespace coracle::cluster {

namespace {

constexpr uint32_t kOwnerOnly = 0600;
constexpr uint32_t kReadableByOthers = 0044;

// A link or a device, such as /dev/null, must not be replaced.
bool is_special_file(port::Disk& disk, const std::string& path) {
  const size_t slash = path.rfind('/');
  const auto tree = disk.tree(slash == std::string::npos ? "." : path.substr(0, slash + 1));
  if (!tree) return false;
  const Result<port::FileStat> stat = (*tree)->stat(path.substr(slash + 1));
  return stat && stat->type != port::FileType::kFile;
}

Result<> set_file_mode(port::Disk& disk, const std::string& path, uint32_t mode) {
  port::FileStat stat = TRY(disk.stat(path));
  if (stat.mode == mode) return {};
  stat.mode = mode;
  const auto file = TRY(disk.open(path, port::OpenMode::kRead));
  return file->set_metadata(stat);
}

Result<> write_in_place(port::Disk& disk,
                        const std::string& path,
                        const std::string& text,
                        uint32_t mode) {
  const Result<port::FileStat> stat = disk.stat(path);
  if (stat && stat->type == port::FileType::kFile)
    TRY(set_file_mode(disk, path, mode));
  else if (stat && stat->type != port::FileType::kCharacterDevice)
    return fail(Code::kBadRequest, path + " is not a regular file");
  return disk.write_file(path, text, mode);
}

// The file keeps its owner.
Result<> replace_kubeconfig(port::Disk& disk,
                            const std::string& path,
                            const std::string& text,
                            uint32_t mode) {
  if (is_special_file(disk, path)) return write_in_place(disk, path, text, mode);
  Result<port::FileStat> before = disk.stat(path);
  TRY(disk.replace_file(path, text, kOwnerOnly));
  port::FileStat stat = TRY(disk.stat(path));
  if (before) std::tie(stat.uid, stat.gid) = std::tie(before->uid, before->gid);
  stat.mode = mode;
  const auto file = TRY(disk.open(path, port::OpenMode::kRead));
  return file->set_metadata(stat);
}

// Empty for what is not a file, such as /dev/null.
Result<std::string> read_present(port::Disk& disk, const std::string& path) {
  const Result<port::FileStat> stat = disk.stat(path);
  if (!stat || stat->type != port::FileType::kFile) return std::string();
  return disk.read_file(path);
}

// Writes nothing to flash at a start that changes nothing. Without write-kubeconfig-mode, the
// permissions of an existing file are its owner's choice.
Result<> update_file(port::Disk& disk,
                     const std::string& path,
                     const std::string& text,
                     std::optional<uint32_t> mode) {
  const Result<std::string> present = read_present(disk, path);
  if (!present || *present != text)
    return replace_kubeconfig(disk, path, text, mode.value_or(kOwnerOnly));
  return mode ? set_file_mode(disk, path, *mode) : Result<>();
}

Result<> merge_into_file(port::Disk& disk,
                         const std::string& path,
                         const std::string& text,
                         std::optional<uint32_t> mode) {
  const std::string present = TRY(read_present(disk, path));
  return update_file(disk, path,
                     trim(present).empty() ? text : TRY(with_own_entries(present, text)), mode);
}

}  // namespace

Result<uint32_t> kubeconfig_mode(const Config& config) {
  std::string_view text = config.write_kubeconfig_mode;
  if (text.empty()) return kOwnerOnly;
  if (text.starts_with("0o")) text.remove_prefix(2);
  uint32_t mode = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), mode, 8);
  if (error == std::errc() && end == text.data() + text.size() && mode <= 0777 &&
      (mode & 0400) != 0)
    return mode;
  return fail(Code::kBadRequest,
              join({"write-kubeconfig-mode: invalid value \"", config.write_kubeconfig_mode,
                    "\": expected octal permissions that let the owner read, such as 0644"}));
}

std::string own_kubeconfig_path(const Config& config) {
  return config.data_dir + "/admin.kubeconfig";
}

Result<> write_admin_kubeconfig(port::Disk& disk, const Config& config, const std::string& text) {
  const std::string& path = config.write_kubeconfig;
  const std::string copy = config.run_dir + "/admin.kubeconfig";
  std::optional<uint32_t> mode;
  if (!config.write_kubeconfig_mode.empty()) mode = TRY(kubeconfig_mode(config));
  if (path == own_kubeconfig_path(config)) {
    TRY(update_file(disk, path, text, mode));
    if (path == copy) return {};
    return (mode.value_or(0) & kReadableByOthers) != 0 ? update_file(disk, copy, text, mode)
                                                       : disk.remove(copy);
  }
  TRY(update_file(disk, own_kubeconfig_path(config), text, {}));
  if (path.starts_with('/'))
    TRY(update_file(disk, config.data_dir + kKubeconfigPathFile, path, {}));
  // The cluster does not need this copy, so the server starts without it.
  if (const Result<> merged = merge_into_file(disk, path, text, mode); !merged)
    LOG(kError, "daemon: cannot update the file of write-kubeconfig, which is left as it is",
        kv("path", path), kv("error", merged.error().message));
  return {};
}

Result<> remove_admin_kubeconfig(port::Disk& disk,
                                 const Config& config,
                                 const std::string& directory) {
  const std::string own_path = directory + "/admin.kubeconfig";
  const Result<std::string> own = disk.read_file(own_path);
  for (const std::string& path :
       {config.write_kubeconfig, TRY(read_present(disk, directory + kKubeconfigPathFile))}) {
    const std::string present = TRY(read_present(disk, path));
    // A power cut has interrupted the erasure.
    if (!path.empty() && !disk.stat(path) && disk.stat(path + ".erasing"))
      TRY(port::erase_file(disk, path));
    if (!own || path == own_kubeconfig_path(config) || present.empty()) continue;
    const Result<std::string> rest = without_own_entries(present, *own);
    if (rest && rest->empty() && !is_special_file(disk, path))
      TRY(port::erase_file(disk, path));
    else if (rest)
      TRY(update_file(disk, path, *rest, TRY(disk.stat(path)).mode));
  }
  TRY(disk.remove(config.run_dir + "/admin.kubeconfig"));
  return port::erase_file(disk, own_path);
}

}  // namespace coracle::cluster
