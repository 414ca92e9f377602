// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/packet_filter.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "port/linux/netlink/sysctl.h"
#include "port/linux/nft/clients.h"
#include "port/linux/nft/conntrack.h"

namespace coracle::port_linux {
namespace {

constexpr size_t kElementBytes = 37;  // of a slot, in a batch, beside its addresses

Registers slot_key(const port::VirtualPort& at, uint32_t slot) {
  const std::string_view number(reinterpret_cast<const char*>(&slot), sizeof slot);
  return Registers().put(at).put(number);  // numgen: the host's order
}

Registers backend_value(const port::Backend& backend) {
  return Registers().put(backend.address).put(backend.port);
}

void replace_slots(
    NftBatch& batch, const port::VirtualPort& at, Backends before, Backends after, bool inside) {
  if (after.size() > kBackendsMax && before.size() <= kBackendsMax)
    LOG(kWarn, "port: the Service has too many endpoints; using a subset",
        kv("service", at.address.text()), kv("used", kBackendsMax), kv("of", after.size()));
  const auto replace = [&](uint32_t first, const port::Backend* from, const port::Backend* to) {
    if (from != nullptr && to != nullptr && *from == *to) return;
    if (from != nullptr) batch.delete_element(kSlotMap, slot_key(at, first));
    if (to != nullptr) batch.put_element(kSlotMap, slot_key(at, first), backend_value(*to));
  };
  const uint32_t old_count = used_count(before);
  const uint32_t new_count = used_count(after);
  const bool same = old_count == new_count;
  replace(first_slot(1, inside), old_count > 0 ? before.data() : nullptr,
          new_count > 0 ? after.data() : nullptr);
  for (uint32_t i = 0; !same && old_count > 1 && i < old_count; i++)
    replace(first_slot(old_count, inside) + i, &before[i], nullptr);
  for (uint32_t i = 0; new_count > 1 && i < new_count; i++)
    replace(first_slot(new_count, inside) + i, same ? &before[i] : nullptr, &after[i]);
}

// One element per set that says something about the port of a service.
struct Mark {
  const char* set = nullptr;  // null: it has none
  uint32_t seconds = 0;       // of the affinity
  friend bool operator==(const Mark&, const Mark&) = default;
};
using Marks = std::array<Mark, 4>;

Marks marks_of(const port::Ruleset& ruleset, const port::VirtualService& service) {
  Marks marks;
  if (service.backends.empty())
    marks[0] = {kRefusedSet};
  else if (service.masquerade)
    marks[1] = {kMasqueradeSet};
  if (service.affinity_seconds > 0 && !service.for_inside().empty())
    marks[2] = {kAffineMap, service.affinity_seconds};
  if (!is_node_port(service.at) && !ruleset.is_cluster_address(service.at.address))
    marks[3] = {kOutsideSet};
  return marks;
}

void put_mark(NftBatch& batch, const port::VirtualService& service, const Mark& mark) {
  if (mark.set == nullptr) return;
  const Registers key = Registers().put(service.at);
  if (mark.seconds == 0) return batch.put_element(mark.set, key, {});
  batch.put_jump(mark.set, key, affinity_chain(service.at, mark.seconds).c_str());
}

bool needs_localnet(const port::Ruleset& ruleset, const port::VirtualService& service) {
  return is_loopback(service.at.address) && !(service.masquerade && ruleset.loopback_source);
}

// Else the kernel drops what leaves with an address of loopback, and its answers. The table, which
// stands by now, keeps out all else that the link would bring there.
Result<> admit_loopback(const port::Ruleset& ruleset) {
  const bool is_asked_for = !ruleset.service_cidr.is_ip6() &&
                            std::ranges::any_of(ruleset.services, [&](const auto& service) {
                              return needs_localnet(ruleset, service);
                            });
  if (!is_asked_for) return {};
  return set_sysctl(join({"ipv4/conf/", ruleset.pod_link, "/route_localnet"}), "1");
}

}  // namespace

// A kernel that cannot tell its own addresses serves everything but node ports, and the inside as
// all others.
Result<> NftTable::apply(const port::Ruleset& ruleset) {
  TRY(session_.open());
  if (!lacks_fib_) {
    Result<> done = apply_with_node_ports(ruleset);
    if (done || !shape_of(ruleset.services).node_ports || knows("fib")) return done;
    lacks_fib_ = true;
    LOG(kError, "port: cannot serve node ports", kv("kernel_lacks", family_.fib));
  }
  port::Ruleset rest = ruleset;
  rest.loopback_source.reset();
  std::erase_if(rest.services, [](const auto& service) {
    return is_node_port(service.at) || (is_loopback(service.at.address) && service.masquerade);
  });
  for (port::VirtualService& service : rest.services)
    service.inside.clear();
  return apply_all(rest);
}

// Some kernels let no rule change a packet in a user namespace. Node ports at 127.0.0.1 then reach
// only the Pods of this node.
Result<> NftTable::apply_with_node_ports(const port::Ruleset& ruleset) {
  if (!lacks_address_rewriting_) {
    Result<> done = apply_all(ruleset);
    if (done || applied_ || !ruleset.loopback_source || !shape_of(ruleset.services).node_ports)
      return done;
  }
  port::Ruleset plain = ruleset;
  plain.loopback_source.reset();
  TRY(apply_all(plain));
  lacks_address_rewriting_ = true;
  return {};
}

// ENOENT says that the kernel does not know the name; a known expression is refused with another
// error, as there is nothing in it. Either way the batch fails and changes nothing.
bool NftTable::knows(const char* expression) {
  NftBatch batch(family_);
  batch.add_table();
  batch.add_chain({"refuse", nullptr});
  batch.add_bare_rule("refuse", expression);
  const Result<> tried = session_.commit(batch);
  return tried || tried.error().code != Code::kNotFound;
}

Result<> NftTable::apply_all(const port::Ruleset& ruleset) {
  const bool is_intact = session_.is_intact(family_, kNftTable);
  if (applied_ && !is_intact)
    LOG(kWarn, "port: restoring the Service rules after a change by another program");
  const Shape needed = shape_of(ruleset.services);
  const bool fits = applied_ && applied_->service_cidr == ruleset.service_cidr &&
                    applied_->added_cidrs == ruleset.added_cidrs &&
                    applied_->added_pod_cidrs == ruleset.added_pod_cidrs &&
                    applied_->loopback_source == ruleset.loopback_source &&
                    applied_->pod_cidr == ruleset.pod_cidr && shape_.covers(needed) && is_intact;
  Leftovers leftovers;
  Result<> done = fits ? change(ruleset, needed, leftovers) : rebuild(ruleset);
  // A change that the kernel refuses met a table that is not what we remember.
  if (!done && fits) done = rebuild(ruleset);
  if (!done) return done;
  if (applied_) {
    applied_->services = ruleset.services;  // keeps the memory it has
  } else {
    applied_ = ruleset;
    leftovers = {true, true};
    allow_flows();  // not before: only a table that asks for it loads what tracks them
    set_flow_timeouts();
  }
  // flush() reports a kernel without connection tracking by netlink.
  if (!is_intact) static_cast<void>(relax_window_checks(ruleset));
  flush(ruleset, leftovers);
  return admit_loopback(ruleset).with("allow Service traffic from loopback addresses");
}

Result<> NftTable::remove() {
  TRY(session_.open());
  forget();
  NftBatch batch(family_);
  batch.delete_table();
  Result<> deleted = session_.commit(batch);
  return deleted || deleted.error().code == Code::kNotFound ? Result<>() : deleted;
}

void NftTable::forget() {
  applied_.reset();
  backend_addresses_.clear();
  cluster_addresses_.clear();
}

// One transaction, so no packet ever meets a table that is half made. The chains of a table that an
// earlier daemon left stay hooked: between two tables, a packet that passed the new one before the
// transaction and the old one after it would meet no rule at all. A table of another shape has to
// go.
Result<> NftTable::rebuild(const port::Ruleset& ruleset) {
  if (rebuild(ruleset, Old::kRefill)) return {};
  Result<> done = rebuild(ruleset, Old::kDelete);
  if (done || done.error().code != Code::kNotFound) return done;
  return std::move(done).with("the kernel lacks a required nftables feature (run `coracle check`)");
}

Result<> NftTable::rebuild(const port::Ruleset& ruleset, Old old) {
  forget();
  shape_ = shape_of(ruleset.services);
  size_t slots = 0;
  for (const port::VirtualService& service : ruleset.services)
    slots += 3 + used_count(service.backends) + used_count(service.inside);
  NftBatch batch(family_, slots * (kElementBytes + 2 * family_.address_bytes));
  batch.add_table();
  if (old == Old::kDelete) {
    batch.delete_table();
    batch.add_table();
  } else {
    empty_frame(batch, shape_, TRY(list_table(session_.netlink(), family_, kNftTable)));
  }
  add_frame(batch, ruleset, shape_);
  // All elements of one map after the other: one message carries many.
  for (const port::VirtualService& service : ruleset.services) {
    replace_slots(batch, service.at, {}, service.backends, false);
    replace_slots(batch, service.at, {}, service.inside, true);
  }
  for (const port::VirtualService& service : ruleset.services) {
    for (const Mark& mark : marks_of(ruleset, service))
      put_mark(batch, service, mark);
  }
  for (const port::VirtualService& service : ruleset.services)
    count_backends(batch, service, 1);
  for (const port::VirtualService& service : ruleset.services)
    count_address(batch, ruleset, service.at.address, 1);
  return session_.commit_whole_table(batch);
}

// Both lists are sorted: one walk finds what came, went and changed.
Result<> NftTable::change(const port::Ruleset& ruleset, const Shape& needed, Leftovers& leftovers) {
  NftBatch batch(family_);
  for (const uint32_t count : needed.counts) {
    if (shape_.counts.insert(count).second) add_count(batch, shape_, count);
  }
  auto before = applied_->services.begin();
  auto after = ruleset.services.begin();
  while (before != applied_->services.end() || after != ruleset.services.end()) {
    const bool only_before = after == ruleset.services.end() ||
                             (before != applied_->services.end() && before->at < after->at);
    const bool only_after =
        !only_before && (before == applied_->services.end() || after->at < before->at);
    const port::VirtualService* old_one = only_after ? nullptr : &*before++;
    const port::VirtualService* new_one = only_before ? nullptr : &*after++;
    if (old_one != nullptr && new_one != nullptr && *old_one == *new_one) continue;
    replace_service(batch, ruleset, old_one, new_one);
    leftovers.add(old_one, new_one);
  }
  return batch.empty() ? Result<>() : session_.commit(batch);
}

void NftTable::Leftovers::add(const port::VirtualService* before,
                              const port::VirtualService* after) {
  flows |= (after != nullptr ? after : before)->at.transport == port::Transport::kUdp;
  flows |= after != nullptr && after->resets_connections;
  unanswered_flows |= before != nullptr && after != nullptr && !after->for_inside().empty() &&
                      (before->for_inside().empty() ||
                       !std::ranges::includes(after->for_inside(), before->for_inside()));
  clients |= before != nullptr && before->affinity_seconds > 0;
}

std::vector<port::VirtualService>::iterator NftTable::place_of(const port::VirtualPort& at) {
  return std::ranges::lower_bound(applied_->services, at, {}, &port::VirtualService::at);
}

const port::VirtualService* NftTable::applied_at(const port::VirtualPort& at) {
  const auto place = place_of(at);
  return place != applied_->services.end() && place->at == at ? &*place : nullptr;
}

// Whether elements and rules for further numbers of backends are all that it takes.
bool NftTable::can_hold(const port::ServiceChanges& changes, const Shape& needed) {
  std::map<port::VirtualPort, std::vector<Cidr>> sources;
  for (const port::VirtualPort& at : changes.removed) {
    const port::VirtualService* before = applied_at(at);
    if (before == nullptr) return false;
    if (before->sources) sources[at] = *before->sources;
  }
  std::set<port::VirtualPort> added;
  for (const port::VirtualService& service : changes.added) {
    const bool is_free =
        applied_at(service.at) == nullptr || std::ranges::count(changes.removed, service.at) > 0;
    if (!is_free || !added.insert(service.at).second || needs_localnet(*applied_, service))
      return false;
  }
  return sources == needed.sources && shape_.has_chains_for(needed);
}

bool NftTable::update(const port::ServiceChanges& changes) {
  if (!applied_ || lacks_fib_ || !session_.is_intact(family_, kNftTable)) return false;
  const Shape needed = shape_of(changes.added);
  if (!can_hold(changes, needed)) return false;
  NftBatch batch(family_);
  for (const uint32_t count : needed.counts) {
    if (shape_.counts.insert(count).second) add_count(batch, shape_, count);
  }
  Leftovers leftovers;
  const auto replace = [&](const port::VirtualService* before, const port::VirtualService* after) {
    if (before != nullptr && after != nullptr && *before == *after) return;
    replace_service(batch, *applied_, before, after);
    leftovers.add(before, after);
  };
  for (const port::VirtualService& service : changes.added) {
    const port::VirtualService* before = applied_at(service.at);
    replace(before, &service);
    if (before != nullptr) *place_of(service.at) = service;
    if (before == nullptr) applied_->services.insert(place_of(service.at), service);
  }
  for (const port::VirtualPort& at : changes.removed) {
    const port::VirtualService* before = applied_at(at);
    if (before == nullptr || std::ranges::count(changes.added, at, &port::VirtualService::at) > 0)
      continue;
    replace(before, nullptr);
    applied_->services.erase(place_of(at));
  }
  if (!batch.empty() && !session_.commit(batch)) {
    forget();
    return false;
  }
  flush(*applied_, leftovers);
  return true;
}

void NftTable::replace_service(NftBatch& batch,
                               const port::Ruleset& ruleset,
                               const port::VirtualService* before,
                               const port::VirtualService* after) {
  const Marks old_marks = before != nullptr ? marks_of(ruleset, *before) : Marks{};
  const Marks new_marks = after != nullptr ? marks_of(ruleset, *after) : Marks{};
  for (size_t i = 0; i < old_marks.size(); i++) {
    if (old_marks[i] != new_marks[i] && old_marks[i].set != nullptr)
      batch.delete_element(old_marks[i].set, Registers().put(before->at));
  }
  const port::VirtualService none;
  const port::VirtualService& old_one = before != nullptr ? *before : none;
  const port::VirtualService& new_one = after != nullptr ? *after : none;
  const port::VirtualPort& at = after != nullptr ? after->at : before->at;
  replace_slots(batch, at, old_one.backends, new_one.backends, false);
  replace_slots(batch, at, old_one.inside, new_one.inside, true);
  for (size_t i = 0; i < new_marks.size(); i++) {
    if (old_marks[i] != new_marks[i]) put_mark(batch, new_one, new_marks[i]);
  }
  if (after != nullptr) count_backends(batch, *after, 1);
  if (before != nullptr) count_backends(batch, *before, -1);
  if (after != nullptr) count_address(batch, ruleset, after->at.address, 1);
  if (before != nullptr) count_address(batch, ruleset, before->at.address, -1);
}

void NftTable::count_backends(NftBatch& batch, const port::VirtualService& service, int step) {
  for (const port::Backend& backend : service.for_inside()) {
    uint32_t& uses = backend_addresses_[backend.address];
    const Registers pair = Registers().put(backend.address).put(backend.address);
    if (step > 0 && uses++ == 0) batch.put_element(kHairpinSet, pair, {});
    if (step < 0 && --uses == 0) {
      batch.delete_element(kHairpinSet, pair);
      backend_addresses_.erase(backend.address);
    }
  }
}

void NftTable::count_address(NftBatch& batch,
                             const port::Ruleset& ruleset,
                             const Ip& address,
                             int step) {
  if (!ruleset.is_cluster_address(address)) return;
  uint32_t& uses = cluster_addresses_[address];
  if (step > 0 && uses++ == 0) batch.put_element(kAddressSet, address.bytes(), {});
  if (step < 0 && --uses == 0) {
    batch.delete_element(kAddressSet, address.bytes());
    cluster_addresses_.erase(address);
  }
}

// Without connection tracking by netlink the Services work; only old UDP flows keep their old
// backends. A client of a backend that is gone tries in vain until it is forgotten.
void NftTable::flush(const port::Ruleset& ruleset, Leftovers leftovers) {
  if (leftovers.clients) {
    const Result<size_t> forgotten = forget_stale_clients(session_, ruleset);
    if (!forgotten)
      LOG(kWarn, "port: cannot delete stale session affinity entries",
          kv("error", forgotten.error().message));
  }
  if (!leftovers.flows && !leftovers.unanswered_flows) return;
  const Result<size_t> flushed =
      flush_stale_flows(ruleset, leftovers.flows ? Flows::kAll : Flows::kUnanswered);
  if (!flushed)
    LOG(kWarn, "port: cannot delete stale conntrack entries", kv("error", flushed.error().message));
}

Result<> NftPacketFilter::apply(const port::Ruleset& ruleset) {
  return ruleset.service_cidr.is_ip6() ? six_.apply(ruleset).with("IPv6") : four_.apply(ruleset);
}

bool NftPacketFilter::update(const port::ServiceChanges& changes) {
  return (changes.is_ip6 ? six_ : four_).update(changes);
}

Result<> NftPacketFilter::remove() {
  TRY(tunnel_filter_.remove());
  TRY(replication_filter_.apply({}, {}));
  TRY(encryption_filter_.remove());
  TRY(redirect_.remove());
  TRY(policies_.remove());
  TRY(four_.remove());
  return six_.remove();
}

}  // namespace coracle::port_linux
