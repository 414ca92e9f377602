// SPDX-License-Identifier: GPL-2.0-or-later
// plan_replica() on three nodes, with a model of DRBD and of the store. Events come in an order
// from a seed: steps take effect late, proposals and watches are delayed, links break, daemons and
// nodes die, and the Pod moves. CORACLE_REPLICA_SEEDS sets the number of seeds.
#include <cstdlib>
#include <random>

#include <gtest/gtest.h>

#include "tests/unit/storage/drbd_model.h"

namespace coracle::node::drbd_model {
namespace {

enum class Bug : uint8_t {
  kNone,
  kTrustsStaleRecord,
  kNeverFences,
  kHidesReboot,
  kSkipsComparison
};

class ReplicaWorld {
 public:
  ReplicaWorld(uint32_t seed, Bug bug) : random_(seed), bug_(bug) {
    for (size_t i = 0; i < hosts_.size(); ++i)
      hosts_[i].state.node = hosts_[i].state.address = std::string(1, static_cast<char>('a' + i));
    history_.emplace_back().replicas = {{{"a", 1, true}, {"b", 1}}};
    history_[0].primary = "a";
  }

  // Returns the first violation.
  std::string run() {
    const size_t calm = 10 + below(150);
    for (int i = 0; i < 4000 && violation_.empty(); ++i) {
      if (below(calm) == 0) inject_fault();
      advance();
    }
    return recover();
  }

  // The primary's disk fails, some writes reach only the secondary, and before anybody has noticed,
  // the primary loses power, often with the secondary. Then they return in any order.
  std::string run_with_unrecorded_disk_failure() {
    Host& primary = hosts_[0];
    Host& secondary = hosts_[1];
    while (writes() < 3 && violation_.empty())
      advance();
    drbd_.fail_disk(primary.device);
    for (size_t left = 1 + below(3); left > 0; --left) {
      acknowledged_.set(writes());
      secondary.device.image.cached = secondary.device.image.durable = acknowledged_;
    }
    cut_power(primary);
    if (below(4) != 0) cut_power(secondary);
    for (int i = 0; i < 2000 && violation_.empty(); ++i) {
      Host& host = hosts_[below(2)];
      if (below(300) == 0) host.is_off = false;
      if (below(300) == 0) drbd_.break_link(host.device);
      if (below(300) == 0) restart_daemon(host);
      if (below(600) == 0) cut_power(host);
      advance();
    }
    return recover();
  }

  // Without further faults, writes must go on and both replicas become current.
  std::string recover() {
    for (Host& host : hosts_)
      host.is_off = host.is_cut_off = host.lacks_store = false;
    const size_t before = writes();
    for (int i = 0; i < 20000 && violation_.empty(); ++i) {
      if (writes() > before && stored().replicas[0].is_current && stored().replicas[1].is_current)
        return {};
      if (!stored().is_current_on(stored().primary)) move_pod();
      advance();
    }
    return violation_.empty() ? "no recovery from " + api::replication_text(stored()) : violation_;
  }

  size_t writes() const { return acknowledged_.count(); }
  std::string run_with_trace() {
    is_tracing_ = true;
    run();
    return trace_;
  }
  size_t failovers() const { return failovers_; }

 private:
  struct Host {
    Device device;
    ReplicaState state;
    size_t view = 0;  // into history_
    size_t confirmed = 0;
    std::optional<ReplicaStep> steps[2];  // of the device, and of the file system
    ReplicaPlan plan;                     // of the first
    size_t planned_at = 0;
    int awaited = 0;  // proposal
    bool has_access = false;
    bool is_off = false;
    bool is_cut_off = false;
    bool lacks_store = false;
  };
  struct Proposal {
    Host* from;
    int number;
    size_t base;
    api::ReplicationRecord record;
  };

  size_t below(size_t limit) { return random_() % limit; }
  const api::ReplicationRecord& stored() const { return history_.back(); }
  void check(bool holds, const char* rule) {
    if (!holds && violation_.empty())
      violation_ = std::string(rule) + " in " + api::replication_text(stored());
  }

  void note(const Host& host, const char* event, size_t number) {
    if (!is_tracing_) return;
    const Image& image = host.device.image;
    char line[160];
    std::snprintf(line, sizeof line,
                  "%s %s %zu: view %zu/%zu, current %d, writer %s, connection %d, records "
                  "%zu/%zu/%zu, generation %d/%d\n",
                  host.state.node.c_str(), event, number, host.view, history_.size() - 1,
                  stored().is_current_on(host.state.node), stored().writer.c_str(),
                  static_cast<int>(host.device.status.connection), image.durable.count(),
                  image.cached.count(), writes(), image.generation, image.base);
    trace_ += line;
  }

  void advance() {
    Host& host = hosts_[below(3)];
    Host& other = hosts_[below(3)];
    if (host.is_off) return;
    switch (below(12)) {
      case 0:
        if (!host.lacks_store) host.view += below(history_.size() - host.view);
        return;
      case 1:
        return deliver();
      case 2:
        if (below(4) == 0) drbd_.notice_loss(host.device);
        return drbd_.finish_sync(host.device);
      case 3:
        if (&host != &other && !host.is_cut_off && !other.is_cut_off)
          drbd_.handshake(host.device, other.device);
        return;
      case 4:
        return run_pod(host);
      case 5:
        return complete(host, host.steps[1]);
      case 6:
      case 7:
      case 8:
        return complete(host, host.steps[0]);
      default:
        return decide(host);
    }
  }

  void inject_fault() {
    Host& host = hosts_[below(3)];
    const size_t fault = below(12);
    note(host, "fault", fault);
    switch (fault) {
      case 0:
        return cut_power(host);
      case 1:
        return restart_daemon(host);
      case 2:
        host.is_cut_off = true;
        return drbd_.break_link(host.device);
      case 3:
        return drbd_.break_link(host.device);
      case 4:
        host.lacks_store = true;
        return;
      case 5:
      case 6:
        return move_pod();
      case 7:
        return replace_unused(host);
      default:
        host.is_off = host.is_cut_off = host.lacks_store = false;
    }
  }

  void move_pod() {
    api::ReplicationRecord next = stored();
    const api::Replica& replica = next.replicas[below(2)];
    next.primary = replica.is_current ? replica.node : "";
    history_.push_back(next);
  }

  void replace_unused(const Host& by) {
    api::ReplicationRecord next = stored();
    api::Replica& replica = next.replicas[below(2)];
    if (!api::may_replace_peer(next, next.peer_of(replica.node)) ||
        next.on(by.state.node) != nullptr)
      return;
    api::replace_replica(next, replica, by.state.node, history_.size());
    history_.push_back(next);
  }

  // A new daemon acts only once it has caught up with the store.
  void restart_daemon(Host& host) {
    ReplicaState& state = host.state;
    state.is_fenced.reset();
    state.has_open_proposal = true;
    state.is_aborted = state.has_formatted = state.is_confirmed = false;
    host.steps[0] = host.steps[1] = std::nullopt;
    host.awaited = 0;
    host.view = history_.size() - 1;
  }

  void cut_power(Host& host) {
    restart_daemon(host);
    drbd_.break_link(host.device);
    Image& image = host.device.image;
    image.cached = image.durable;
    image.was_primary = image.was_primary || host.device.status.is_primary;
    host.device.status = {};
    host.state.attachment = {};
    host.state.is_mounted = host.state.is_used = host.has_access = false;
    host.is_off = below(2) == 0;
  }

  // A Pod goes on writing for a while after the store has moved it.
  void run_pod(Host& host) {
    if (history_[host.view].primary == host.state.node)
      host.state.is_used = true;
    else if (below(4) == 0)
      host.state.is_used = host.has_access = false;
    if (!host.has_access || !Drbd::can_write(host.device)) return;
    Records records = host.device.image.cached;
    check((records & acknowledged_) == acknowledged_, "a writer lacks an acknowledged record");
    check(host.device.peer != nullptr || !stored().peer_of(host.state.node).is_current,
          "a node writes alone while the other replica is current");
    for (const Host& other : hosts_)
      check(&other == &host || !other.has_access || !Drbd::can_write(other.device),
            "there are two writers");
    Drbd::write(host.device, records.set(writes()));
    acknowledged_.set(writes());
    if (std::exchange(last_writer_, &host) != &host) ++failovers_;
  }

  // The node may give up waiting, and the proposal may arrive all the same.
  void deliver() {
    if (proposals_.empty()) return;
    std::swap(proposals_[below(proposals_.size())], proposals_.back());
    const Proposal proposal = proposals_.back();
    Host& host = *proposal.from;
    const bool is_awaited = host.awaited == proposal.number;
    if (is_awaited) host.awaited = 0;
    if (host.lacks_store || below(is_awaited ? 5 : 2) == 0) return;
    proposals_.pop_back();
    if (proposal.base + 1 != history_.size()) return;
    check(api::is_change_allowed(stored(), proposal.record, host.state.node),
          "admission refuses a proposal");
    history_.push_back(proposal.record);
    check(stored().replicas[0].is_current || stored().replicas[1].is_current,
          "no replica is current");
    if (!is_awaited) return;
    host.view = host.confirmed = history_.size() - 1;
    host.state.is_confirmed = true;
    host.state.has_open_proposal = false;
  }

  void decide(Host& host) {
    if (host.steps[0] || host.awaited != 0) return;
    ReplicaState& state = host.state;
    const api::Replica* own = history_[host.view].on(state.node);
    const bool has_image = own != nullptr && own->id == host.device.image.id;
    state.files = {has_image, has_image && host.device.image.is_ahead};
    state.drbd = host.device.status;
    state.is_file_system_busy = host.steps[1].has_value();
    state.is_suspension_overdue = state.drbd.is_suspended && below(10) == 0;
    state.is_peer_overdue = below(20) == 0;
    state.is_confirmed =
        (state.is_confirmed && host.confirmed == host.view) || bug_ == Bug::kTrustsStaleRecord;
    host.plan = plan_replica(&history_[host.view], state);
    if (bug_ == Bug::kSkipsComparison && own != nullptr)
      host.plan.proposal.on(state.node)->needs_comparison = false;
    host.planned_at = host.view;
    host.has_access = host.has_access || host.plan.is_ready;
    if (host.plan.steps.empty()) return;
    const ReplicaStep step = host.plan.steps[below(host.plan.steps.size())];
    host.steps[uses_file_system(step) ? 1 : 0] = step;
  }

  void complete(Host& host, std::optional<ReplicaStep>& pending) {
    if (!pending) return;
    const ReplicaStep step = *pending;
    if (uses_file_system(step) && !Drbd::can_write(host.device) &&
        host.device.status.disk == DrbdDisk::kUpToDate)
      return;
    pending.reset();
    note(host, "step", static_cast<size_t>(step));
    note_step(step,
              below(20) != 0 &&
                  (uses_file_system(step) ? use_file_system(host, step) : perform(host, step)),
              host.state);
  }

  bool use_file_system(Host& host, ReplicaStep step) {
    Device& device = host.device;
    if (step != ReplicaStep::kUnmount && !Drbd::can_write(device)) return false;
    check(step != ReplicaStep::kFormat || acknowledged_.none(),
          "a volume with records is formatted");
    check(step != ReplicaStep::kUnmount || !host.has_access, "a volume in use is unmounted");
    host.state.is_mounted = step == ReplicaStep::kMount;
    if (device.peer != nullptr) device.peer->image.durable = device.peer->image.cached;
    return true;
  }

  bool perform(Host& host, ReplicaStep step) {
    Device& device = host.device;
    ReplicaState& state = host.state;
    const api::ReplicationRecord& record = history_[host.planned_at];
    switch (step) {
      case ReplicaStep::kPropose:
        device.image.durable = device.image.cached;
        state.is_confirmed = false;
        state.has_open_proposal = true;
        proposals_.push_back(
            {&host, host.awaited = ++counter_, host.planned_at, host.plan.proposal});
        break;
      case ReplicaStep::kCreate:
        device.image = {record.on(state.node)->id};
        break;
      case ReplicaStep::kAttach:
        state.attachment = {device.image.id, 0,
                            std::to_string(bug_ == Bug::kHidesReboot ? 0 : ++counter_)};
        device.status = {true};
        device.is_fenced = false;
        Drbd::set_consistent(device, device.image.is_consistent);
        break;
      case ReplicaStep::kInitialize:
        return drbd_.initialize(device, !record.is_formatted);
      case ReplicaStep::kConnect:
        device.key = state.attachment.connection = connection_key(record);
        device.discards = !record.is_current_on(state.node);
        device.status.connection = DrbdConnection::kConnecting;
        break;
      case ReplicaStep::kDisconnect:
        drbd_.disconnect(device);
        break;
      case ReplicaStep::kFence:
        device.is_fenced = bug_ != Bug::kNeverFences;
        break;
      case ReplicaStep::kUnfence:
        device.is_fenced = false;
        drbd_.resume(device);
        break;
      case ReplicaStep::kMarkAhead:
      case ReplicaStep::kClearAhead:
        device.image.is_ahead = step == ReplicaStep::kMarkAhead;
        break;
      case ReplicaStep::kPromote:
      case ReplicaStep::kDemote:
        return drbd_.set_role(device, step == ReplicaStep::kPromote);
      case ReplicaStep::kAbort:
        drbd_.disconnect(device);
        host.has_access = state.is_used = device.status.is_suspended = false;
        device.status.disk = DrbdDisk::kFailed;
        device.image.was_primary = true;
        break;
      case ReplicaStep::kDetach:
        drbd_.disconnect(device);
        device.image.durable = device.image.cached;
        device.status = {};
        state.attachment = {};
        break;
      default:
        check(false, "a step that nothing calls for");
    }
    return true;
  }

  std::mt19937 random_;
  const Bug bug_;
  Drbd drbd_;
  std::array<Host, 3> hosts_;
  std::vector<api::ReplicationRecord> history_;
  std::vector<Proposal> proposals_;
  Records acknowledged_;
  const Host* last_writer_ = nullptr;
  size_t failovers_ = 0;
  int counter_ = 0;
  std::string violation_;
  bool is_tracing_ = false;
  std::string trace_;
};

TEST(ReplicaSimulation, NoAcknowledgedRecordIsLostAndThereIsOneWriter) {
  const char* given = std::getenv("CORACLE_REPLICA_SEEDS");
  const auto seeds =
      static_cast<uint32_t>(given != nullptr ? std::strtoul(given, nullptr, 10) : 500);
  size_t failovers = 0;
  for (uint32_t seed = 0; seed < seeds; ++seed) {
    ReplicaWorld world(seed, Bug::kNone);
    ASSERT_EQ(world.run(), "") << "seed " << seed << "\n"
                               << ReplicaWorld(seed, Bug::kNone).run_with_trace();
    failovers += world.failovers() - 1;
  }
  EXPECT_GT(failovers, seeds / 10);
}

TEST(ReplicaSimulation, WritesThatOnlyTheSecondaryHasOutlastAPowerCut) {
  size_t losses_without_comparison = 0;
  for (uint32_t seed = 0; seed < 500; ++seed) {
    ASSERT_EQ(ReplicaWorld(seed, Bug::kNone).run_with_unrecorded_disk_failure(), "")
        << "seed " << seed;
    if (ReplicaWorld(seed, Bug::kSkipsComparison)
            .run_with_unrecorded_disk_failure()
            .starts_with("a writer lacks"))
      ++losses_without_comparison;
  }
  EXPECT_GT(losses_without_comparison, 50u);
}

TEST(ReplicaSimulation, GivingUpThePeerEndsTheWaitForIt) {
  api::ReplicationRecord record;
  record.is_formatted = true;
  record.replicas = {{{"a", 1, true, "s"}, {"b", 1, false, "s"}}};
  record.replicas[0].needs_comparison = true;
  EXPECT_EQ(api::summarize(record, {true, false}).state, "Unavailable");
  EXPECT_FALSE(api::may_replace_peer(record, record.replicas[0]));
  api::replace_replica(record, record.replicas[1], "b", 2);
  EXPECT_EQ(api::summarize(record, {true, false}).state, "Degraded");
}

TEST(ReplicaSimulation, FindsPlantedBugs) {
  for (const Bug bug : {Bug::kTrustsStaleRecord, Bug::kNeverFences, Bug::kHidesReboot}) {
    std::string violation;
    for (uint32_t seed = 0; seed < 20000 && !violation.starts_with("a "); ++seed)
      violation = ReplicaWorld(seed, bug).run();
    EXPECT_TRUE(violation.starts_with("a ")) << static_cast<int>(bug);
  }
}

}  // namespace
}  // namespace coracle::node::drbd_model
