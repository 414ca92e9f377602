// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/monitoring/server_metrics.h"

#include <algorithm>

#include "api/kinds/update/update_plan.h"
#include "api/monitoring/certificate_metrics.h"
#include "api/monitoring/process_metrics.h"
#include "api/skim.h"
#include "apiserver/meter.h"
#include "apiserver/rest/watch.h"
#include "apiserver/server.h"
#include "base/bytes.h"
#include "base/metrics.h"

namespace coracle::apiserver {
namespace {

void write_store_metrics(const store::Store& store, metrics::Text& out) {
  const store::Store::Figures figures = store.figures();
  out.gauge("apiserver_storage_size_bytes", "Size of the database.", figures.database_bytes);
  out.gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the database.", figures.database_bytes);
  out.gauge("etcd_server_quota_backend_bytes", "Size to which the database can grow.",
            figures.database_capacity);
  out.gauge("coracle_store_log_bytes", "Size of the Raft log's segments.", figures.log_bytes);
  out.gauge("coracle_store_read_only", "1 if the disk is full or has failed.", figures.read_only);
  out.counter("coracle_store_damaged_reads_total", "Reads of a row with a wrong checksum.",
              figures.damaged_rows);
  out.counter("coracle_raft_snapshots_installed_total", "Snapshots that replaced the state.",
              store.snapshots_installed());
  out.family("apiserver_storage_objects", metrics::Type::kGauge, "Stored objects by resource.");
  for (const api::Kind* kind : api::all_kinds()) {
    const Result<uint64_t> count = store.count(api::storage_prefix(*kind), {});
    const std::string resource = join({kind->plural, kind->group.empty() ? "" : ".", kind->group});
    if (count) out.sample(metrics::labels({{"resource", resource}}), *count);
  }
}

// Only the leader knows how the others are.
void write_member_metrics(const std::vector<store::Member>& members,
                          const store::Standing& standing,
                          metrics::Text& out) {
  const auto write = [&](auto value_of) {
    for (const store::Member& member : members) {
      const auto lag = std::ranges::find(standing.members, member.id, &store::Standing::Lag::id);
      if (lag == standing.members.end() || member.id == standing.self) continue;
      out.sample(metrics::labels({{"member", member.name}}), value_of(*lag));
    }
  };
  out.family("coracle_raft_member_active", metrics::Type::kGauge,
             "1 if the leader has heard from a member within an election timeout.");
  write([](const store::Standing::Lag& lag) { return uint64_t{lag.active}; });
  out.family("coracle_raft_member_lag_entries", metrics::Type::kGauge,
             "Committed entries that a member has not synced.");
  write([&](const store::Standing::Lag& lag) {
    return standing.commit - std::min(lag.match, standing.commit);
  });
}

void write_raft_metrics(const store::Membership& membership, metrics::Text& out) {
  const store::Standing standing = membership.standing();
  uint64_t voters = 0;
  bool is_learner = false;
  for (const store::Member& member : membership.members()) {
    if (member.role == store::MemberRole::kVoter) ++voters;
    if (member.id == standing.self) is_learner = member.role == store::MemberRole::kLearner;
  }
  out.gauge("etcd_server_has_leader", "1 if a leader is known.", standing.leader != raft::kNobody);
  out.gauge("etcd_server_is_leader", "1 on the leader.", standing.leading);
  out.gauge("etcd_server_is_learner", "1 on a member that does not vote.", is_learner);
  out.counter("etcd_server_proposals_committed_total", "The commit index.", standing.commit);
  out.counter("etcd_server_proposals_applied_total", "The applied index.", standing.applied);
  out.gauge("coracle_raft_term", "The current term.", standing.term);
  out.gauge("coracle_raft_voters", "Members that vote.", voters);
  out.gauge("coracle_store_stalled", "1 if a write has taken several seconds.", standing.stalled);
  out.family("coracle_raft_member", metrics::Type::kGauge,
             "The members and their roles, in labels.");
  for (const store::Member& member : membership.members()) {
    std::string_view role = member.role == store::MemberRole::kVoter ? "voter" : "learner";
    if (member.id == standing.leader) role = "leader";
    out.sample(metrics::labels({{"member", member.name}, {"role", role}}), 1);
  }
  write_member_metrics(membership.members(), standing, out);
  out.family("leader_election_master_status", metrics::Type::kGauge, "1 where a component runs.");
  for (const std::string_view name : {"kube-controller-manager", "kube-scheduler"})
    out.sample(metrics::labels({{"name", name}}), standing.leading);
}

void write_update_metrics(const api::State& state, metrics::Text& out) {
  out.family("coracle_update_plan_phase", metrics::Type::kGauge, "1 for an UpdatePlan's phase.");
  api::for_each(state, api::kUpdatePlan, {}, [&](const api::ObjectRef& plan) {
    const std::string_view phase = api::skim(plan->text(), {"status", "phase"});
    out.sample(metrics::labels({{"phase", phase}, {"plan", plan->name()}}), 1);
  });
}

}  // namespace

std::string server_metrics(Parts& parts) {
  metrics::Text out;
  const ServedVersion& version = parts.options.version;
  api::write_build_info({version.git, version.release, version.commit, version.platform}, out);
  if (parts.disk != nullptr) api::write_process_metrics(*parts.disk, out);
  api::write_certificate_metrics(out);
  write_store_metrics(parts.store, out);
  write_raft_metrics(parts.store.membership(), out);
  write_update_metrics(parts.store, out);
  metrics::Family::write_all(metrics::Endpoint::kServer, out);
  parts.budget.write_metrics(out);
  return parts.meter.text(parts.budget) + out.take();
}

}  // namespace coracle::apiserver
