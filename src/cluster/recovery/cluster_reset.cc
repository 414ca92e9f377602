// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/cluster_reset.h"

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/member_file.h"
#include "port/may_exist.h"
#include "store/disk/damage.h"

namespace coracle::cluster {

namespace {

constexpr const char* kLastRecoveryFile = "/last-recovery";

Result<> reset(Host host,
               const Config& config,
               const std::string& alive,
               const store::StoreOptions& options,
               store::Vault& vault) {
  port::Disk& disk = host.disk();
  const Result<store::Joining> former = store::read_remains(options.directory, disk);
  if (options.joining || (!former && former.error().code == Code::kNotFound)) {
    LOG(kWarn, "daemon: --cluster-reset is ignored: this server has no state yet");
    return {};
  }
  if (!alive.empty()) {
    LOG(kError,
        "daemon: --cluster-reset is ignored: the other servers have a quorum. Use `coracle "
        "member remove` for lost servers, or stop the others first",
        kv("server", alive));
    return {};
  }
  TRY(disk.remove(config.data_dir + kMemberFile));
  const auto report =
      store::reset_store(options, vault, disk, recovery_options(host, config.data_dir));
  if (!report && report.error().code == Code::kCorrupt) {
    return fail(Code::kCorrupt,
                join({options.directory, ": ", report.error().message,
                      "; reset another server or `coracle restore` a backup. If only the "
                      "log is damaged, moving it away keeps all but the latest writes"}));
  }
  if (!report) return report.error();
  LOG(kWarn, "daemon: cluster reset: this server is now a one-member cluster",
      kv("objects_kept", report->objects), kv("last_version", report->last_version),
      kv("unconfirmed_entries_kept", report->unconfirmed_entries),
      kv("first_version", report->first_version),
      kv("former_members", former_member_names(*report)));
  if (!report->former_members.empty()) {
    LOG(kWarn,
        "daemon: the former members still hold the CA keys. If one may be compromised, run "
        "`coracle certificate rotate-ca`");
  }
  return record_recovery(disk, config.data_dir, *report);
}

}  // namespace

std::vector<port::Endpoint> servers_to_probe_for_reset(port::Disk& disk,
                                                       const Config& config,
                                                       const store::StoreOptions& options) {
  if (!config.cluster_reset || options.joining ||
      port::may_exist(disk, config.data_dir + kResetSeenFile) ||
      store::reset_was_interrupted(options.directory, disk))
    return {};
  const Result<MemberFile> former = read_known_members(disk, config.data_dir);
  return former ? former->others : std::vector<port::Endpoint>();
}

Result<> reset_cluster_if_asked(Host host,
                                const Config& config,
                                const std::string& alive,
                                const store::StoreOptions& options,
                                store::Vault& vault) {
  port::Disk& disk = host.disk();
  const std::string seen = config.data_dir + kResetSeenFile;
  if (!config.cluster_reset) return disk.stat(seen) ? disk.remove(seen) : Result<>();
  if (port::may_exist(disk, seen)) {
    LOG(kWarn,
        "daemon: --cluster-reset is ignored: it was given at the previous start, too. Remove the "
        "flag; to reset again, remove the file",
        kv("file", seen));
    return {};
  }
  TRY(reset(host, config, alive, options, vault).with("cluster-reset"));
  return disk.replace_file(seen, "", 0600);
}

store::RecoveryOptions recovery_options(Host host, const std::string& data_dir) {
  const Result<std::string> text = host.disk().read_file(data_dir + kLastRecoveryFile);
  constexpr uint64_t kPlausibleMax = uint64_t{1} << 53;
  const uint64_t earlier = text ? parse_unsigned(trim(*text)).value_or(0) : 0;
  return {.now = host.clock().trusted(),
          .earlier_first_version = earlier < kPlausibleMax ? earlier : 0};
}

Result<> record_recovery(port::Disk& disk,
                         const std::string& data_dir,
                         const store::RecoveryReport& report) {
  return disk.replace_file(data_dir + kLastRecoveryFile,
                           std::to_string(report.first_version) + "\n", 0600);
}

std::string former_member_names(const store::RecoveryReport& report) {
  std::string names;
  for (const std::string& name : report.former_members)
    names += names.empty() ? name : ", " + name;
  return names.empty() ? "none" : names;
}

}  // namespace coracle::cluster
