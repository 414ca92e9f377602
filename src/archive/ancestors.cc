// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/ancestors.h"

#include <algorithm>

#include "base/bytes.h"
#include "port/may_exist.h"

namespace coracle::node {
namespace {

bool is_same_file(const port::FileStat& a, const port::FileStat& b) {
  return a.inode == b.inode && a.file_system == b.file_system;
}

}  // namespace

Result<std::vector<port::FileStat>> ancestors_of(port::Disk& disk, std::string directory) {
  std::vector<port::FileStat> ancestors{TRY(disk.stat(directory))};
  while (true) {
    const port::FileStat parent = TRY(disk.stat(directory += "/.."));
    if (is_same_file(parent, ancestors.back())) return ancestors;
    ancestors.push_back(parent);
  }
}

Result<bool> is_inside(port::Disk& disk, const std::string& directory, const std::string& top) {
  const port::FileStat wanted = TRY(disk.stat(top));
  return std::ranges::any_of(TRY(ancestors_of(disk, directory)), [&](const port::FileStat& each) {
    return is_same_file(each, wanted);
  });
}

Result<> check_repository_is_outside(port::Disk& disk,
                                     const std::string& repository,
                                     const std::string& claim) {
  if (claim.empty() || !disk.stat(claim)) return {};  // Whoever reads the claim reports that.
  if (!TRY(is_inside(disk, repository, claim))) return {};
  return fail(Code::kConflict, join({"the repository is inside its volume, ", claim,
                                     "; keep the backups on another disk"}));
}

Result<> check_own_repository_is_outside(port::Disk& disk,
                                         const std::string& data_directory,
                                         const std::string& claim) {
  const std::string record = join({data_directory, kBackupMountRecord});
  if (!port::may_exist(disk, record)) return {};
  const std::string text = TRY(disk.read_file(record));
  const std::string repository = text.substr(0, text.find('\n'));
  if (repository.empty() || !port::may_exist(disk, repository)) return {};
  Result<> checked = check_repository_is_outside(disk, repository, claim);
  if (!checked) checked.error().message += ". If they are elsewhere now, remove " + record;
  return checked;
}

}  // namespace coracle::node
