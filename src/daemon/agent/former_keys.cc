// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/agent/former_keys.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/key_set.h"
#include "cluster/startup/admin_kubeconfig.h"
#include "cluster/startup/data_files.h"
#include "cluster/startup/former_server.h"
#include "node/disk/eraser.h"

namespace coracle::daemon {
namespace {

bool has_same_ca(port::Disk& disk, const std::string& former, std::string_view ca_bundle) {
  const Result<std::string> former_ca = disk.read_file(former + "/pki/ca.crt");
  if (!former_ca) return false;
  const std::string former_pins = cluster::bundle_pins(*former_ca);
  const std::string pins = cluster::bundle_pins(ca_bundle);
  return std::ranges::any_of(split(former_pins, ','), [&](std::string_view pin) {
    return !pin.empty() && has_word(pins, ',', pin);
  });
}

void report_skipped(const node::Eraser& eraser) {
  for (const std::string& line : eraser.skipped())
    LOG(kWarn, "daemon: this is left of the former server; erase it", kv("path", line));
}

// A full disk must not keep the keys from being erased.
void request_discard(port::Disk& disk, const Config& config) {
  if (disk.write_file(config.data_dir + cluster::kDiscardMarker, "", 0600))
    static_cast<void>(disk.sync_directory(config.data_dir));
}

// The new name records the decision, because the CA's certificate is among what is erased.
Result<bool> erase_shared_keys(port::Disk& disk,
                               const Config& config,
                               const std::string& former,
                               std::string_view ca_bundle) {
  if (has_same_ca(disk, former, ca_bundle)) {
    // A store from before a restore may be newer than the cluster's, and only this key opens it.
    if ((disk.stat(former + cluster::kOtherClusterMarker) || disk.stat(former + "/store/fenced")) &&
        disk.stat(former + "/pki/secrets.key")) {
      TRY(disk.rename(former + "/pki/secrets.key", former + "/secrets.key"));
      LOG(kWarn,
          "daemon: the store from before the restore stays with its secrets.key, which opens the "
          "cluster's older backups too; delete both if they are not needed",
          kv("path", former));
    }
    TRY(disk.rename(former + "/pki", former + "/pki.erasing"));
    TRY(disk.sync_directory(former));
  }
  if (!disk.stat(former + "/pki.erasing")) return false;
  request_discard(disk, config);
  TRY(cluster::remove_admin_kubeconfig(disk, config, former));
  // Each backup has the CA's keys too.
  node::Eraser copies = TRY(node::Eraser::open(disk, config.data_dir));
  TRY(copies.shred_backups());
  TRY(copies.shred("pki rollback"));
  report_skipped(copies);
  node::Eraser eraser = TRY(node::Eraser::open(disk, former));
  TRY(eraser.shred("pki"));
  report_skipped(eraser);
  return true;
}

}  // namespace

Result<bool> erase_former_keys(port::Disk& disk, const Config& config, std::string_view ca_bundle) {
  bool has_erased = disk.stat(config.data_dir + cluster::kDiscardMarker).has_value();
  bool is_obsolete = false;
  for (const std::string& name : TRY(disk.list(config.data_dir))) {
    const std::string former = join({config.data_dir, "/", name});
    if (node::is_named_entry(cluster::kObsoleteServerFiles, name)) {
      TRY(cluster::remove_admin_kubeconfig(disk, config, former));
      is_obsolete = true;
    } else if (node::is_named_entry(cluster::kFormerServerFiles, name)) {
      has_erased = TRY(erase_shared_keys(disk, config, former, ca_bundle)) || has_erased;
    }
  }
  if (!is_obsolete) return has_erased;
  request_discard(disk, config);
  node::Eraser eraser = TRY(node::Eraser::open(disk, config.data_dir));
  TRY(eraser.shred(cluster::kServerFiles));
  TRY(eraser.shred_backups());
  TRY(eraser.shred(cluster::kObsoleteServerFiles));
  report_skipped(eraser);
  return true;
}

}  // namespace coracle::daemon
