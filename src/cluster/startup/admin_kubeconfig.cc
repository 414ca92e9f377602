// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/startup/admin_kubeconfig.h"

#include <charconv>

#include "base/bytes.h"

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

// Writes nothing to flash at a start that changes nothing.
Result<> update_file(port::Disk& disk,
                     const std::string& path,
                     const std::string& text,
                     uint32_t mode) {
  const Result<std::string> present = disk.read_file(path);
  if (!present || *present != text) TRY(disk.replace_file(path, text, kOwnerOnly));
  return set_file_mode(disk, path, mode);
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

Result<> write_admin_kubeconfig(port::Disk& disk, const Config& config, const std::string& text) {
  const std::string& path = config.write_kubeconfig;
  const std::string copy = config.run_dir + "/admin.kubeconfig";
  const uint32_t mode = TRY(kubeconfig_mode(config));
  if (is_special_file(disk, path)) return write_in_place(disk, path, text, mode);
  // Without the option, the permissions of an existing file are its owner's choice.
  const Result<std::string> present = disk.read_file(path);
  if (!config.write_kubeconfig_mode.empty())
    TRY(update_file(disk, path, text, mode));
  else if (!present || *present != text)
    TRY(disk.replace_file(path, text, mode));
  if (path != config.data_dir + "/admin.kubeconfig" || path == copy) return {};
  return (mode & kReadableByOthers) != 0 ? update_file(disk, copy, text, mode) : disk.remove(copy);
}

}  // namespace coracle::cluster
