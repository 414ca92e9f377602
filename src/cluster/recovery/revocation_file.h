// SPDX-License-Identifier: GPL-2.0-or-later
// <data-dir>/revocations.json: each server's copy of the revocations (revocations.h), which
// outlives its store. If the device becomes a server of another cluster, the file of the former one
// is kept as revocations.former.json, because that cluster may yet be restored here.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cluster/host.h"
#include "store/store.h"

namespace coracle::cluster {

// The texts of both files, as far as they exist. A damaged one is an error.
Result<std::vector<std::string>> read_revocation_files(port::Disk& disk,
                                                       const std::string& data_dir);

// Keeps the file current while a server runs.
class RevocationFile final : port::Alarm {
 public:
  RevocationFile(Host host, store::Store& store, std::string data_dir);
  RevocationFile(const RevocationFile&) = delete;
  RevocationFile& operator=(const RevocationFile&) = delete;

 private:
  void on_change(const api::Change& change);
  void on_alarm(port::Timer& timer) override;

  Host host_;
  store::Store& store_;
  const std::string data_dir_;
  std::unique_ptr<port::Timer> timer_;  // armed while the file may be outdated
  port::JobHandle saves_;
  Handle subscription_;
};

}  // namespace coracle::cluster
