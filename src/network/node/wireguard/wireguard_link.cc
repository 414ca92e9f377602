// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/wireguard/wireguard_link.h"

#include <algorithm>

#include "base/log_problems.h"
#include "network/node/links/network_reconciler.h"
#include "network/node/links/peer_tunnel.h"

namespace coracle::node {
namespace {

constexpr Duration kMeshTick = seconds(1);
constexpr Duration kSyncDelay = milliseconds(10);  // Changes that come together share a job.

}  // namespace

WireGuardLink::WireGuardLink(const WireGuardContext& context,
                             const WireGuardOptions& options,
                             port::JobQueue& queue)
    : context_(context),
      options_(options),
      queue_(queue),
      key_({context.client, context.clock, context.disk, context.random,
            context.queues.queue(port::QueueName::kNodeState)},
           options.node_name,
           options.data_dir,
           {this, &WireGuardLink::on_key_changed}),
      tick_(context.clock.timer(*this)),
      sync_(context.clock.timer(*this)) {}

void WireGuardLink::configure(MeshNode self, std::vector<MeshNode> peers, uint16_t mtu) {
  mtu_ = mtu;
  mesh_.configure(context_.clock.now(), std::move(self), std::move(peers), mtu);
  carry_out();
}

void WireGuardLink::on_key_changed() {
  context_.pods.on_network_status();
  carry_out();
}

void WireGuardLink::on_alarm(port::Timer& timer) {
  if (&timer == sync_.get()) return sync();
  const Mono now = context_.clock.now();
  tick_->arm(now + kMeshTick);
  const bool has_pods = !options_.is_metered || !context_.pods.networked_pods().empty();
  mesh_.tick(now, context_.filter.recent_traffic(), has_pods);
  if (reaches_no_relay_ != mesh_.reaches_no_relay()) {
    reaches_no_relay_ = !reaches_no_relay_;
    context_.pods.on_network_status();
  }
  carry_out();
}

// Only a daemon has this port at a control address.
void WireGuardLink::on_datagram(std::string_view bytes, const port::Endpoint& from) {
  const std::optional<Ip4> source = parse_ip4(from.host);
  const std::optional<PathMessage> message = PathMessage::decode(bytes);
  if (!source || !message || from.port != kPathMessagePort) return;
  mesh_.on_message(context_.clock.now(), source->value, *message);
  carry_out();
}

// A message that cannot be sent counts as lost.
void WireGuardLink::carry_out() {
  for (const OutgoingMessage& each : mesh_.take_messages()) {
    if (socket_)
      static_cast<void>(
          socket_->send(each.message.encode(), {Ip4{each.next_hop}.text(), kPathMessagePort}));
  }
  // While the disk fails the link keeps its key, and still follows its peers.
  const port::WireGuardKey key = key_.private_key().value_or(key_in_use_);
  const bool has_work =
      !is_adopted_ || (key != port::WireGuardKey{} && (mesh_.needs_sync() || key != key_in_use_));
  if (has_work && !job_.is_pending() && !sync_->armed())
    sync_->arm(context_.clock.now() + kSyncDelay);
}

// The first job only reads, so that a restart of the daemon moves no path.
void WireGuardLink::sync() {
  std::optional<DevicePlan> plan;
  if (is_adopted_) {
    plan = DevicePlan{key_.private_key().value_or(key_in_use_), options_.port};
    plan->interface.mtu = std::max<uint32_t>(mtu_, smallest_mtu(options_.pods));
    plan->interface.control_address = Ip4{peer_id(options_.pods)};
    for (const Cidr& range : ranges_of(options_.pods))
      plan->interface.addresses.push_back(range.nth(1));
    mesh_.take_plan(*plan);
  }
  auto work = [&wireguard = context_.wireguard, link = wireguard_link_name(options_.bridge),
               wanted = std::move(plan)]() -> Result<AppliedPlan> {
    if (wanted) return apply_plan(wireguard, link, *wanted);
    return AppliedPlan{TRY(wireguard.open(link))};
  };
  queue_.submit(job_,
                port::make_job(port::IfCancelled::kSkip, std::move(work),
                               [this](const Result<AppliedPlan>& applied) { on_synced(applied); }));
}

Result<> WireGuardLink::on_applied(const AppliedPlan& applied) {
  if (applied.was_new || applied.state.private_key == port::WireGuardKey{})
    instance_ = static_cast<uint32_t>(context_.random.next() % 999'999) + 1;
  if (!std::exchange(is_adopted_, true)) {
    mesh_.adopt(applied.state);
    key_in_use_ = applied.state.private_key;
    return {};
  }
  if (std::exchange(key_in_use_, applied.state.private_key) != applied.state.private_key ||
      applied.was_new)
    mesh_.on_sessions_lost();
  mesh_.on_state(context_.clock.now(), applied.state);
  key_.publish({{}, options_.port, instance_, options_.is_metered, true});
  if (!tick_->armed()) tick_->arm(context_.clock.now());
  if (!socket_)
    socket_ =
        TRY(context_.datagrams.bind({Ip4{peer_id(options_.pods)}.text(), kPathMessagePort}, *this));
  return {};
}

void WireGuardLink::on_synced(const Result<AppliedPlan>& applied) {
  const Result<> outcome = applied ? on_applied(*applied) : applied.error();
  if (outcome) backoff_.reset();
  if (!outcome) sync_->arm(context_.clock.now() + backoff_.next());
  if (std::string failure = outcome ? "" : outcome.error().message; failure != failure_) {
    if (!outcome) log_unreported("node: cannot set up WireGuard", {kv("error", failure)});
    failure_ = std::move(failure);
    context_.pods.on_network_status();
  }
  carry_out();
}

}  // namespace coracle::node
