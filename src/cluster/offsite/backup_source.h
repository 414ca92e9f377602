// SPDX-License-Identifier: GPL-2.0-or-later
// What is uploaded. Both interfaces are used on the event loop.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "api/client.h"

namespace coracle::cluster {

class BackupSource {
 public:
  virtual ~BackupSource() = default;
  // False: the end. Otherwise it fills the empty `chunk`, or leaves it empty if nothing is ready.
  virtual Result<bool> next(std::string& chunk) = 0;
};

struct BackupItem {
  std::string series;
  std::string ns = {};  // These three are of a claim.
  std::string name = {};
  std::string uid = {};
};

class BackupCatalog {
 public:
  virtual std::vector<BackupItem> items() = 0;
  virtual bool changes_items(const api::Change&) const { return false; }
  virtual Result<std::unique_ptr<BackupSource>> open(const BackupItem& item) = 0;

 protected:
  ~BackupCatalog() = default;
};

}  // namespace coracle::cluster
