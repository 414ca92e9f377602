// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/agent/former_keys.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/key_set.h"
#include "cluster/startup/data_files.h"
#include "node/disk/eraser.h"

namespace coracle::daemon {
namespace {

bool is_of_cluster(port::Disk& disk, const std::string& former, std::string_view ca_bundle) {
  const Result<std::string> former_ca = disk.read_file(former + "/pki/ca.crt");
  if (!former_ca) return false;
  const std::string former_pins = cluster::bundle_pins(*former_ca);
  const std::string pins = cluster::bundle_pins(ca_bundle);
  return std::ranges::any_of(split(former_pins, ','), [&](std::string_view pin) {
    return !pin.empty() && has_word(pins, ',', pin);
  });
}

}  // namespace

// The new name records the decision, because the CA's certificate is among what is erased.
Result<> erase_former_keys(port::Disk& disk,
                           const std::string& data_dir,
                           std::string_view ca_bundle) {
  constexpr std::string_view kDoomed = "former-server.erasing";
  bool is_due = false;
  for (const std::string& name : TRY(disk.list(data_dir))) {
    if (!node::is_named_entry(cluster::kFormerServerFiles, name)) continue;
    const std::string path = join({data_dir, "/", name});
    if (!name.starts_with(kDoomed)) {
      if (!is_of_cluster(disk, path, ca_bundle)) continue;
      TRY(disk.rename(path, join({data_dir, "/", kDoomed, ".", name})));
    }
    is_due = true;
  }
  if (!is_due) return {};
  TRY(disk.sync_directory(data_dir));
  node::Eraser eraser = TRY(node::Eraser::open(disk, data_dir));
  TRY(eraser.shred(cluster::kServerFiles));
  TRY(eraser.shred(kDoomed));
  LOG(kInfo, "daemon: the keys, the store and the backups of the former server were erased");
  for (const std::string& line : eraser.skipped())
    LOG(kWarn, "daemon: this is left of the former server; erase it", kv("path", line));
  return disk.sync_directory(data_dir);
}

}  // namespace coracle::daemon
