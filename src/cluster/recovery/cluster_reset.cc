// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/cluster_reset.h"

#include <memory>
#include <vector>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/agent_identity.h"
#include "http/client.h"
#include "store/disk/damage.h"

namespace coracle::cluster {

namespace {

constexpr const char* kLastRecoveryFile = "/last-recovery";
constexpr Duration kProbeTimeout = seconds(2);

// Asks all other servers at once for a read that needs a quorum.
class QuorumProbe final : port::Alarm {
 public:
  explicit QuorumProbe(Host host) : host_(host), timer_(host.clock().timer(*this)) {}

  // The name of a server that has a quorum; empty if none answers in time.
  Result<std::string> run(const store::Joining& former, const Identity& identity) {
    http::TlsClientOptions options;
    options.ca_pem = identity.ca_bundle;
    options.certificate_pem = identity.admin.certificate_pem;
    options.key_pem = identity.admin.key_pem;
    options.server_name = "kubernetes";
    const auto tls = TRY(http::make_tls_client(options, host_.random()));
    http::Request request;
    request.method = "GET";
    request.path = "/api/v1/namespaces";
    request.query = "limit=1";
    for (const store::Member& member : former.members) {
      const auto endpoint = parse_server(member.api_address);
      if (member.id == former.member || !endpoint) continue;
      Call& call = *calls_.emplace_back(std::make_unique<Call>(*this, member.name));
      call.client = std::make_unique<http::Client>(host_.clock(), host_.network(), *endpoint, tls);
      call.client->send(request, call);
    }
    open_ = calls_.size();
    timer_->arm(host_.clock().now() + kProbeTimeout);
    if (open_ > 0) host_.run();
    return with_quorum_;
  }

 private:
  struct Call final : http::ClientEvents {
    Call(QuorumProbe& owner, std::string server) : probe(owner), name(std::move(server)) {}
    void on_head(int status, const std::vector<http::Header>&) override {
      if (status == 200) probe.with_quorum_ = name;
    }
    void on_body(std::string_view) override {}
    void on_end() override { probe.on_call_ended(); }
    void on_failed(std::string_view) override { probe.on_call_ended(); }
    QuorumProbe& probe;
    std::string name;
    std::unique_ptr<http::Client> client;
  };

  void on_call_ended() {
    if (--open_ == 0 || !with_quorum_.empty()) host_.stop();
  }
  void on_alarm(port::Timer&) override { host_.stop(); }

  Host host_;
  std::unique_ptr<port::Timer> timer_;
  std::vector<std::unique_ptr<Call>> calls_;
  size_t open_ = 0;
  std::string with_quorum_;
};

Result<> reset(Host host,
               const Config& config,
               const Identity& identity,
               const store::StoreOptions& options,
               store::Vault& vault) {
  port::Disk& disk = host.disk();
  const bool resumes = store::reset_was_interrupted(options.directory, disk);
  const Result<store::Joining> former = store::read_remains(options.directory, disk);
  if (options.joining || (!former && former.error().code == Code::kNotFound)) {
    LOG(kWarn, "daemon: --cluster-reset is ignored: this server has no state yet");
    return {};
  }
  if (former && !resumes) {
    const std::string alive = TRY(QuorumProbe(host).run(*former, identity));
    if (!alive.empty()) {
      LOG(kError,
          "daemon: --cluster-reset is ignored: the other servers have a quorum. Use `coracle "
          "member remove` for lost servers, or stop the others first",
          kv("server", alive));
      return {};
    }
  }
  const auto report =
      store::reset_store(options, vault, disk, recovery_options(host, config.data_dir));
  if (!report && report.error().code == Code::kCorrupt) {
    return fail(Code::kCorrupt,
                join({options.directory, ": ", report.error().message,
                      "; reset another server or `coracle restore` a backup. If only the "
                      "log is damaged, moving it away keeps all but the latest writes"}));
  }
  if (!report) return report.error();
  LOG(kWarn, "daemon: cluster reset: this server is now a cluster of one",
      kv("objects_kept", report->objects), kv("last_version", report->last_version),
      kv("unconfirmed_entries_kept", report->unconfirmed_entries),
      kv("first_version", report->first_version),
      kv("former_members", former_member_names(*report)));
  if (!report->former_members.empty()) {
    LOG(kWarn,
        "daemon: the former members still hold the CA keys. If one may be in other hands, run "
        "`coracle certificate rotate-ca`");
  }
  return record_recovery(disk, config.data_dir, *report);
}

}  // namespace

Result<> reset_cluster_if_asked(Host host,
                                const Config& config,
                                const Identity& identity,
                                const store::StoreOptions& options,
                                store::Vault& vault) {
  port::Disk& disk = host.disk();
  const std::string seen = config.data_dir + kResetSeenFile;
  if (!config.cluster_reset) return disk.stat(seen) ? disk.remove(seen) : Result<>();
  if (disk.stat(seen)) {
    LOG(kWarn,
        "daemon: --cluster-reset is ignored: it was given at the previous start, too. Remove the "
        "flag; to reset again, remove the file",
        kv("file", seen));
    return {};
  }
  TRY(reset(host, config, identity, options, vault).with("cluster-reset"));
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
