// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/volume/staging.h"

#include "base/bytes.h"
#include "port/may_exist.h"

namespace coracle::nodeapi {

Staging::Staging(port::Disk& disk, const std::string& claim, const std::string& id)
    : disk_(disk),
      claim_(claim, 0, claim.find_last_not_of('/') + 1),
      id_(id),
      parent_(claim_, 0, claim_.rfind('/') + 1),
      directory_(join({claim_, kStagingSuffix})),
      copy_(join({directory_, "/", id})),
      seal_(copy_ + ".sealed") {}

Result<> Staging::prepare() {
  TRY(disk_.make_directories(copy_));
  const Result<port::FileStat> claim =
      TRY(disk_.tree(parent_))->stat(claim_.substr(parent_.size()));
  if (claim && (claim->type != port::FileType::kDirectory ||
                claim->file_system != TRY(disk_.stat(copy_)).file_system))
    return fail(Code::kBadRequest,
                join({claim_, " is a mount point or a link, which cannot be replaced"}));
  for (const std::string& name : TRY(disk_.list(directory_))) {
    if (name != id_) TRY(disk_.remove_tree(join({directory_, "/", name})));
  }
  return disk_.sync_directory(directory_);
}

Result<> Staging::seal() {
  TRY(disk_.sync_file_system(directory_));
  return disk_.replace_file(seal_, {}, 0600);
}

Result<> Staging::check_sealed() {
  TRY(disk_.stat(seal_).with("the new copy is lost"));
  return {};
}

Result<> Staging::check_claim_is_empty() {
  if (!port::may_exist(disk_, claim_)) return {};
  const std::unique_ptr<port::Tree> tree = TRY(disk_.tree(claim_));
  if (TRY(tree->list_after("", "", 0)).names.empty()) return {};
  return fail(Code::kAlreadyExists, "the claim has data; use --force to replace them");
}

Result<> Staging::install(OldData old) {
  TRY(check_sealed());
  if (!port::may_exist(disk_, copy_)) return disk_.sync_directory(parent_);
  TRY(set_claim_aside(old));
  return rename_durably(copy_, claim_);
}

Result<> Staging::set_claim_aside(OldData old) {
  if (!port::may_exist(disk_, claim_)) return {};
  TRY(disk_.make_directories(directory_));
  return rename_durably(
      claim_, old == OldData::kKeep ? join({claim_, kKeptCopySuffix, id_}) : directory_ + "/old");
}

Result<> Staging::remove() {
  return disk_.remove_tree(directory_);
}

Result<> Staging::rename_durably(const std::string& from, const std::string& to) {
  TRY(disk_.rename(from, to));
  TRY(disk_.sync_directory(directory_));
  return disk_.sync_directory(parent_);
}

}  // namespace coracle::nodeapi
