// SPDX-License-Identifier: GPL-2.0-or-later
// Where the code that loads and renews keys reads and writes the files of <data-dir>/pki.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "port/save.h"

namespace coracle::cluster {

// Below the data directory; made and kept by the store (store/disk/vault.h).
inline constexpr const char* kSecretsKeyFile = "/pki/secrets.key";

class KeyStorage {
 public:
  // Each change is durable when its call returns.
  KeyStorage(port::Disk& disk) : disk_(disk) {}  // NOLINT(google-explicit-constructor)
  // Changes are collected in `staged`, for one atomic save. Reads see them.
  KeyStorage(port::Disk& disk, port::FileSet& staged) : disk_(disk), staged_(&staged) {}

  Result<> make_directory(const std::string& path) const {
    return disk_.make_directories(path, 0700);
  }
  Result<std::string> read_file(const std::string& path) const {
    const port::SavedFile* file = find(path);
    if (file == nullptr) return disk_.read_file(path);
    if (!file->contents) return fail(Code::kNotFound, path);
    return *file->contents;
  }
  // A file that is right already is not written again.
  Result<> put(const std::string& path, const std::string& text) const {
    const Result<std::string> present = read_file(path);
    return present && *present == text ? Result<>() : change({path, text});
  }
  Result<> remove(const std::string& path) const {
    const Result<std::string> present = read_file(path);
    return !present && present.error().code == Code::kNotFound ? Result<>() : change({path, {}});
  }

 private:
  port::SavedFile* find(const std::string& path) const {
    if (staged_ == nullptr) return nullptr;
    const auto found = std::ranges::find(staged_->files, path, &port::SavedFile::path);
    return found == staged_->files.end() ? nullptr : &*found;
  }
  Result<> change(port::SavedFile file) const {
    if (staged_ == nullptr)
      return port::save(disk_, {file.path.substr(0, file.path.rfind('/')), {file}});
    if (port::SavedFile* earlier = find(file.path))
      *earlier = std::move(file);
    else
      staged_->files.push_back(std::move(file));
    return {};
  }

  port::Disk& disk_;
  port::FileSet* staged_ = nullptr;
};

}  // namespace coracle::cluster
