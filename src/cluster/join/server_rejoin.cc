// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join/server_rejoin.h"

#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "cluster/join/former_cluster.h"
#include "cluster/join/server_join.h"
#include "cluster/member_file.h"
#include "cluster/startup/daemon_status.h"
#include "pki/token.h"
#include "store/disk/damage.h"

namespace coracle::cluster {

namespace {

// The store's errors say what is wrong, but not always in which file.
std::string with_file_name(const Config& config, const Error& damage) {
  const std::string directory = config.data_dir + "/store";
  if (has_reason(damage, kSecretsKeyUnusable) || has_reason(damage, kStorePointerDamaged))
    return damage.message;
  if (has_reason(damage, kLogDamaged)) return join({directory, "/log: ", damage.message});
  return join({directory, "/state.db (or state.2.db, or their -wal file): ", damage.message});
}

}  // namespace

Error without_other_servers(const Config& config, const Error& damage) {
  if (has_reason(damage, kSecretsKeyUnusable))
    return fail(Code::kCorrupt,
                damage.message + ", or put back the copy that you keep for backups");
  const std::string directory = config.data_dir + "/store";
  return fail(
      Code::kCorrupt,
      join({with_file_name(config, damage),
            "; there is no other server to get the state from: move ", directory,
            " away and `coracle restore <backup>`. If only the log is damaged, moving ", directory,
            "/log away and starting with --cluster-reset keeps all ", "but the latest writes"}));
}

Result<> ServerRejoin::start(const Layout& layout,
                             const Identity& identity,
                             const Error& damage,
                             Callback<Result<>> done) {
  port::Disk& disk = host_.disk();
  const std::string directory = config_.data_dir + "/store";
  const Result<MemberFile> self = read_known_members(disk, config_.data_dir);
  if (!self)
    return fail(Code::kCorrupt,
                join({with_file_name(config_, damage), "; the other servers are not known (",
                      self.error().message, "): move ", directory,
                      " away and start once with --join and --token, or use `coracle restore "
                      "<backup>`"}));
  servers_ = self->others;
  if (const auto found = found_server(disk, config_.data_dir)) servers_.push_back(*found);
  if (servers_.empty()) return without_other_servers(config_, damage);
  LOG(kError, "daemon: the store is damaged; rebuilding it from the other servers",
      kv("error", with_file_name(config_, damage)), kv("member", self->member),
      kv("servers", servers_.size()));
  static_cast<void>(store::condemn(directory, damage.message, disk));
  tls_ = api_server_tls(identity.ca_bundle, identity.admin);
  request_ = TRY(join_request(server_application(layout)));
  std::string proof = TRY(pki::sign_token(server_proof_claims(request_.body),
                                          identity.newest_ca_key(), host_.random()));
  request_.headers.push_back({std::string(kServerProofHeader), std::move(proof)});
  done_ = std::move(done);
  send();
  return {};
}

void ServerRejoin::send() {
  call_.send_to(servers_[attempt_ % servers_.size()], tls_, request_,
                [this](const ApiResponse& response) { on_response(response); });
}

void ServerRejoin::on_response(const ApiResponse& response) {
  port::Disk& disk = host_.disk();
  if (response.body) {
    const Result<> kept = keep_welcome(disk, config_, *response.body);
    return done_.complete(kept ? store::set_aside(config_.data_dir + "/store", disk) : kept);
  }
  if (attempt_ % kJoinAttemptsPerWarning == 0) {
    const std::string& cause = response.body.error().message;
    LOG(kWarn, "daemon: cannot rejoin the cluster yet; retrying",
        kv("server", endpoint_text(servers_[attempt_ % servers_.size()])), kv("error", cause));
    write_daemon_status(disk, config_.run_dir,
                        {false, join({"the store must be rebuilt from the other servers: ", cause,
                                      "; run `coracle status` on one of them. If they have no "
                                      "quorum without this server, stop one and start it with "
                                      "`coracle server --cluster-reset`"})});
  }
  ++attempt_;
  call_.wait(kJoinRetryAfter, [this] { send(); });
}

}  // namespace coracle::cluster
