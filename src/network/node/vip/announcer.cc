// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/vip/announcer.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "network/node/vip/vip_frames.h"

namespace coracle::proxy {
namespace {

constexpr Duration kOpenAgain = seconds(5);

// An address of the host, a router, or the first or last address of an IPv4 network.
bool is_reserved_by_host(const port::NetworkState& state, const Ip& address) {
  for (const port::LinkState& link : state.links) {
    for (const Cidr& own : link.addresses) {
      const std::optional<Cidr4> four = own.prefix < 31 ? own.cidr4() : std::nullopt;
      if (address == own.address) return true;
      if (four &&
          (address == four->network() || address == Ip4{four->address.value | ~four->mask()}))
        return true;
    }
  }
  return std::ranges::count(state.routes, address, &port::RouteState::gateway) > 0;
}

}  // namespace

class VipAnnouncer::OnLink final : port::FrameEvents {
 public:
  OnLink(VipAnnouncer& owner, std::string name) : owner_(owner), name_(std::move(name)) {}

  Result<> open() {
    adverts_ = TRY(owner_.context_.frames.open(name_, port::EtherType::kExperimental, *this));
    if (adverts_->mac().empty()) return fail(Code::kNotFound, join({name_, " is gone"}));
    election_.emplace(adverts_->mac());
    return {};
  }
  bool is_current() const { return adverts_->mac() == election_->own_mac(); }
  VipElection& election() { return *election_; }

  // A frame that cannot be sent is lost as any other may be: the link is probably down.
  void step(Mono now) {
    const VipElection::Effects effects = election_->step(owner_.health(), now);
    follow_election(election_->held());
    for (const std::string& payload : encode_advertisement(effects.advertisement))
      static_cast<void>(adverts_->send(payload, port::kBroadcastMac));
    for (const Ip& address : effects.announced)
      send(address, neighbour_announcement(address, election_->own_mac()));
  }

  void follow_election(const std::set<Ip>& held) {
    if (held == held_) return;
    for (const Ip& address : held_) {
      if (!held.contains(address)) set_holding(address, false);
    }
    for (const Ip& address : held) {
      if (!held_.contains(address)) set_holding(address, true);
    }
    held_ = held;
    for (const bool is_ip6 : {false, true}) {
      if (std::ranges::count(held_, is_ip6, &Ip::is_ip6) == 0) queries_[is_ip6].reset();
    }
  }

 private:
  void on_frame(port::EtherType type, std::string_view payload, std::string_view from) override {
    const Mono now = owner_.context_.clock.now();
    if (type == port::EtherType::kExperimental) {
      if (const std::optional<Advertisement> advertisement = parse_advertisement(payload))
        election_->receive(*advertisement, owner_.health(), now);
      return owner_.schedule();
    }
    const std::optional<NeighbourQuery> query = parse_neighbour_query(type, payload, from);
    if (query && election_->holds(query->target, now))
      send(query->target, neighbour_answer(*query, election_->own_mac()));
  }

  void send(const Ip& about, const OutgoingFrame& frame) {
    if (const auto& frames = queries_[about.is_ip6()])
      static_cast<void>(frames->send(frame.payload, frame.to_mac));
  }

  void set_holding(const Ip& address, bool holds) {
    LOG(kInfo, holds ? "proxy: announcing an address" : "proxy: no longer announcing an address",
        kv("address", address.text()), kv("interface", name_));
    if (owner_.context_.listener != nullptr) owner_.context_.listener->on_holding(holds);
    if (VipReporter* reporter = owner_.context_.reporter) reporter->set_holding(address, holds);
    if (const Result<> done = hear_queries(address, holds); !done && holds)
      LOG(kError, "proxy: cannot answer for an address", kv("address", address.text()),
          kv("error", done.error().message));
  }

  Result<> hear_queries(const Ip& address, bool hears) {
    std::unique_ptr<port::Frames>& frames = queries_[address.is_ip6()];
    const auto type = address.is_ip6() ? port::EtherType::kIp6 : port::EtherType::kArp;
    if (!frames && hears) frames = TRY(owner_.context_.frames.open(name_, type, *this));
    if (!frames || !address.is_ip6()) return {};
    return frames->set_membership(solicited_node_group(address), hears);
  }

  VipAnnouncer& owner_;
  const std::string name_;
  std::optional<VipElection> election_;
  std::set<Ip> held_;
  std::unique_ptr<port::Frames> adverts_;
  std::unique_ptr<port::Frames> queries_[2];  // IPv4, IPv6; open while such an address is held
};

VipAnnouncer::VipAnnouncer(const Context& context)
    : context_(context),
      step_(context.clock.timer(*this)),
      retry_(context.clock.timer(*this)) {}

VipAnnouncer::~VipAnnouncer() = default;

void VipAnnouncer::set_addresses(std::set<Ip> addresses) {
  if (addresses == addresses_) return;
  addresses_ = std::move(addresses);
  on_host_changed();
}

void VipAnnouncer::on_host_changed() {
  retry_->disarm();
  const std::string before = std::exchange(problem_, {});
  if (const Result<> assigned = assign_to_links(); !assigned) {
    problem_ = join({"cannot announce addresses: ", assigned.error().message});
    retry_->arm(context_.clock.now() + kOpenAgain);
  }
  if (!problem_.empty() && problem_ != before)
    LOG(kError, "proxy: an address is not announced", kv("error", problem_));
  schedule();
}

Result<> VipAnnouncer::assign_to_links() {
  port::NetworkState state;
  if (!addresses_.empty()) state = TRY(context_.host.read_state());
  std::map<std::string, std::set<Ip>> wanted;
  const std::set<Ip> logged = std::exchange(elsewhere_, {});
  for (const Ip& address : addresses_) {
    const port::LinkState* link = state.link_beside(address);
    if (is_reserved_by_host(state, address)) {
      problem_ = join({address.text(), " is not announced: the host or its network uses it"});
    } else if (link == nullptr) {
      elsewhere_.insert(address);
      if (!logged.contains(address))
        LOG(kInfo, "proxy: no interface is in the network of an address; not announcing it",
            kv("address", address.text()));
    } else if (link->has_carrier) {
      wanted[link->name].insert(address);
    }
  }
  const Mono now = context_.clock.now();
  std::erase_if(links_, [&](const auto& each) {
    OnLink& link = *each.second;
    if (!wanted.contains(each.first)) link.election().set_addresses({}, now);
    if (!link.is_current()) link.follow_election({});
    return !link.is_current();
  });
  for (const auto& [name, addresses] : wanted) {
    if (!links_.contains(name)) {
      auto link = std::make_unique<OnLink>(*this, name);
      TRY(link->open().with("the kernel needs CONFIG_PACKET"));
      links_[name] = std::move(link);
    }
    links_[name]->election().set_addresses(addresses, now);
  }
  return {};
}

void VipAnnouncer::resign() {
  set_addresses({});
  for (const auto& [name, link] : links_) {
    if (const std::optional<Mono> at = link->election().next_step()) link->step(*at);
  }
}

VipHealth VipAnnouncer::health() {
  if (context_.health.is_healthy()) {
    unhealthy_since_.reset();
    return VipHealth::kGood;
  }
  const Mono now = context_.clock.now();
  if (!unhealthy_since_) unhealthy_since_ = now;
  return now - *unhealthy_since_ < context_.doubt ? VipHealth::kDoubtful : VipHealth::kBad;
}

void VipAnnouncer::on_alarm(port::Timer& timer) {
  if (&timer == retry_.get()) return on_host_changed();
  for (const auto& [name, link] : links_)
    link->step(context_.clock.now());
  std::erase_if(links_, [](const auto& each) { return !each.second->election().next_step(); });
  schedule();
}

// A link whose election has ended is removed by the next step.
void VipAnnouncer::schedule() {
  std::optional<Mono> next;
  for (const auto& [name, link] : links_) {
    const Mono at = link->election().next_step().value_or(context_.clock.now());
    next = std::min(next.value_or(at), at);
  }
  if (!next) unhealthy_since_.reset();
  next ? step_->arm(*next) : step_->disarm();
}

}  // namespace coracle::proxy
