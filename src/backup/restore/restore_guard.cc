// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/restore/restore_guard.h"

#include <algorithm>
#include <utility>

#include "base/ip.h"
#include "base/log.h"
#include "store/backup/fence.h"

namespace coracle::cluster {

namespace {

// Longer than servers that boot together need for an election, also on slow cards.
constexpr Duration kWithoutQuorumFor = seconds(15);
constexpr Duration kProbePause = seconds(2);
constexpr Duration kReminderPause = minutes(10);
constexpr Duration kInUseAfter = minutes(24 * 60);
// No member is that far ahead of another. A cluster that was restored a second later is.
constexpr uint64_t kVersionsAheadMax = 1'000'000;
constexpr size_t kCandidatesMax = 32;

}  // namespace

RestoreGuard::RestoreGuard(Context context,
                           const UnconfirmedRestore& restore,
                           Callback<Error> on_stop)
    : context_(std::move(context)),
      on_stop_(std::move(on_stop)),
      has_seen_quorum_(!restore.former_quorum.empty()),
      is_in_use_(restore.is_in_use),
      started_(context_.host.clock().now()),
      next_probe_(started_),
      probe_(context_.host),
      timer_(context_.host.clock().timer(*this)) {
  for (const port::Endpoint& server : restore.servers)
    candidates_.push_back({server});
  // A member of this cluster may answer at an address that its record does not show yet.
  probe_.ignore_versions_from(store::first_version_of(context_.membership.cluster()));
  subscription_ += context_.membership.subscribe_to_standing({this, &RestoreGuard::on_standing});
  subscription_ +=
      context_.membership.subscribe_to_heartbeats({this, &RestoreGuard::on_node_alive});
}

bool RestoreGuard::is_member(const std::string& host) const {
  if (const std::optional<Ip> ip = parse_ip(host);
      ip && std::ranges::count(context_.own_addresses, *ip) > 0)
    return true;
  return std::ranges::any_of(context_.membership.members(), [&host](const store::Member& member) {
    return std::ranges::any_of(member.addresses,
                               [&host](const std::string& each) { return host_of(each) == host; });
  });
}

// Once there are other members, an unknown caller may be one of them with a new address.
bool RestoreGuard::may_connect(const std::string& host, bool is_former) {
  if (is_member(host)) return true;
  const auto known = std::ranges::find_if(
      candidates_, [&host](const Candidate& each) { return each.server.host == host; });
  const bool is_listed = is_former || (known != candidates_.end() && known->is_listed);
  if (!is_listed && context_.membership.members().size() > 1) return true;
  if (known == candidates_.end()) {
    const auto caller = std::ranges::find(candidates_, false, &Candidate::is_listed);
    if (candidates_.size() >= kCandidatesMax && caller != candidates_.end())
      candidates_.erase(caller);
    candidates_.push_back({{host, context_.api_port}, is_listed});
  } else if (known->is_admitted) {
    return true;
  }
  if (!is_probing_ && !timer_->armed()) timer_->arm(next_probe_);
  return false;
}

void RestoreGuard::on_standing() {
  if (context_.membership.members().size() > 1) note_in_use();
}

void RestoreGuard::on_node_alive(std::string_view node) {
  if (node != context_.node_name || context_.host.clock().now() - started_ >= kInUseAfter)
    note_in_use();
}

void RestoreGuard::note_in_use() {
  if (std::exchange(is_in_use_, true)) return;
  const auto write = [&disk = context_.host.disk(), directory = context_.directory] {
    return record_restore_in_use(disk, directory);
  };
  const auto report = [](const Result<>& written) {
    if (!written)
      LOG(kWarn, "cluster: cannot record that the restored cluster is in use",
          kv("error", written.error().message));
  };
  context_.host.queue(port::QueueName::kNodeState)
      .submit(port::make_job(port::IfCancelled::kRun, write, report));
}

void RestoreGuard::on_alarm(port::Timer&) {
  std::vector<port::Endpoint> servers;
  for (const Candidate& each : candidates_) {
    if (!is_member(each.server.host) &&
        (each.is_listed || context_.membership.members().size() == 1))
      servers.push_back(each.server);
  }
  is_probing_ = true;
  if (!probe_.start(servers, context_.identity, [this](const std::string& at) { on_probed(at); }))
    on_probed({});
}

void RestoreGuard::on_probed(const std::string& with_quorum) {
  const Mono now = context_.host.clock().now();
  is_probing_ = false;
  if (!with_quorum.empty()) on_former_quorum(with_quorum);
  next_probe_ = now + (has_seen_quorum_ ? kReminderPause : kProbePause);
  for (Candidate& each : candidates_) {
    const auto found =
        std::ranges::find(probe_.answers(), each.server.host, &QuorumProbe::Answer::host);
    const QuorumProbe::Answer answer =
        found != probe_.answers().end() ? *found : QuorumProbe::Answer();
    each.unready_since = answer.is_unready && !has_seen_quorum_
                             ? std::optional(each.unready_since.value_or(now))
                             : std::nullopt;
    // A cluster that was restored later cannot be fenced by this one, and may have to replace it.
    const bool is_later =
        answer.version > context_.membership.standing().applied + kVersionsAheadMax;
    each.is_admitted = is_later;
    // The evidence must stay fresh for as long as it admits a connection.
    if (is_later || each.unready_since) timer_->arm(next_probe_);
  }
  admit_servers_without_quorum(now);
}

// A server without a quorum may only be cut off from the others, and the backup may not know them
// all. If a majority of its list lacks a quorum, the cluster has probably grown since. The half of
// its list that is silent may have a quorum with one server that joined later.
void RestoreGuard::admit_servers_without_quorum(Mono now) {
  const auto lacks_quorum = [now](const Candidate& each) {
    return now - each.unready_since.value_or(now) >= kWithoutQuorumFor;
  };
  size_t listed = 0;
  size_t without_quorum = 0;
  size_t unknown = 0;
  for (const Candidate& each : candidates_) {
    if (!each.is_listed) continue;
    ++listed;
    if (!is_member(each.server.host)) ++(lacks_quorum(each) ? without_quorum : unknown);
  }
  const bool is_quorum_ruled_out = 2 * without_quorum <= listed && 2 * unknown < listed;
  for (Candidate& each : candidates_) {
    if (!lacks_quorum(each)) continue;
    each.is_admitted = each.is_admitted || (each.is_listed && is_quorum_ruled_out);
    if (!each.is_admitted && !std::exchange(has_asked_for_force_, true))
      LOG(kWarn,
          "cluster: a server from before the restore has no quorum, but the others may have one; "
          "if they are gone, switch it off or restart this server with --force",
          kv("server", each.server.host));
  }
}

void RestoreGuard::on_former_quorum(const std::string& server) {
  if (is_in_use_)
    LOG(kError,
        "cluster: the servers from before the restore run as a second cluster; switch them off, or "
        "restart this server with --force to stop them",
        kv("server", server));
  if (std::exchange(has_seen_quorum_, true)) return;
  const auto write = [&disk = context_.host.disk(), directory = context_.directory, server] {
    return record_former_quorum(disk, directory, server);
  };
  const auto stop = [this, server](const Result<>&) {
    if (!is_in_use_) on_stop_.complete(restored_cluster_still_runs(server));
  };
  context_.host.queue(port::QueueName::kNodeState)
      .submit(writes_, port::make_job(port::IfCancelled::kRun, write, stop));
}

}  // namespace coracle::cluster
