// SPDX-License-Identifier: GPL-2.0-or-later
#include "budget/pool.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "budget/refusals.h"
#include "budget/request_scope.h"

namespace coracle::budget {
namespace {

// What an owner may hold: a multiple of what stays free, and a ceiling.
struct Threshold {
  uint64_t factor;
  uint64_t mebibytes;
};
constexpr Threshold kLarge{1, 16};
constexpr Threshold kFixed{2, 22};
constexpr Threshold kSmall{3, 26};
constexpr Threshold kUrgent{7, 30};

constexpr size_t kSmallBytes = 64 * 1024;
// Enough for a connection and a few small requests. Every owner gets it, whatever others hold.
constexpr size_t kGuaranteedBytes = 192 * 1024;
constexpr size_t kHeartbeatBytesMax = 24 * 1024;
// What the guarantee may add before the end of a turn makes room.
constexpr size_t kCreditBytes = 1024 * 1024;
// The largest object as it is stored, unpacked, in a list's chunk and on its way.
constexpr size_t kTransferBytesMax = size_t{9} << 20;
constexpr size_t kWaitingPerOwnerMax = 512;  // where waiting itself is not charged to the pool
constexpr Duration kCheckInterval = seconds(1);
// While others wait, a slow peer keeps an overdraft for so long: one that holds more than they do,
// and any other.
constexpr Duration kLargeOwnerOverdraftTime = seconds(5);
constexpr Duration kOverdraftTime = seconds(60);

size_t index_of(Tier tier) {
  return static_cast<size_t>(tier);
}

size_t minus(size_t a, size_t b) {
  return a - std::min(a, b);
}

}  // namespace

Pool::~Pool() {
  for (const auto& shares : shares_)
    ASSERT(shares.empty());
}

Pool::Share& Pool::share_of(const Owner& owner) {
  const auto [at, is_new] = shares_[index_of(owner.tier)].try_emplace(owner.name);
  Share& share = at->second;
  if (!is_new) return share;
  share.pool = this;
  share.tier = owner.tier;
  share.name = at->first;
  share.is_node = owner.is_node();
  return share;
}

void Pool::drop_if_unused(Share& share) {
  auto& shares = shares_[index_of(share.tier)];
  ASSERT(!share.members.empty() || (share.used == 0 && share.waiting == 0));
  if (share.members.empty()) shares.erase(shares.find(share.name));
}

void Pool::set_extra_reserve(size_t amount) {
  limits_.reserve = base_reserve_ + amount;
  if (!waiting_.empty()) schedule();
}

size_t Pool::used() const {
  size_t total = used_[0] + used_[1] + used_[2];
  for (const Overdraft& each : overdrafts_)
    total += each.holder == nullptr ? 0 : each.holder->amount_;
  return total;
}

size_t Pool::used_by(const Owner& owner) const {
  const auto& shares = shares_[index_of(owner.tier)];
  const auto found = shares.find(owner.name);
  return found == shares.end() ? 0 : found->second.used;
}

size_t Pool::limit_of(Tier tier) const {
  if (tier == Tier::kUnauthenticated) return limits_.unauthenticated;
  return tier == Tier::kUser ? limits_.users : limits_.users + limits_.reserve;
}

size_t Pool::free_in(Tier tier) const {
  if (tier == Tier::kUnauthenticated) return minus(limits_.unauthenticated, used_[0]);
  const size_t users = used_[index_of(Tier::kUser)];
  const size_t reserved = used_[index_of(Tier::kReserved)];
  if (tier == Tier::kUser) return minus(limits_.users, users + minus(reserved, limits_.reserve));
  return minus(limits_.reserve + minus(limits_.users, users), reserved);
}

// Nodes can be many, so a quarter of the reserve is kept for administrators and servers.
size_t Pool::free_for(const Share& share) const {
  const size_t free = free_in(share.tier);
  if (share.tier != Tier::kReserved) return free;
  const size_t kept = minus(base_reserve_ / 4, used_[index_of(Tier::kReserved)] - used_by_nodes_);
  return share.is_node ? minus(free, kept) : std::max(free, kept);
}

// Above this, forced charges cost the largest owner its connections.
size_t Pool::tolerated_in(Tier tier) const {
  return limit_of(tier) + (tier == Tier::kUnauthenticated ? 0 : limits_.users / 4);
}

// More than this makes no client faster, so a large budget serves more owners and not larger ones.
uint64_t Pool::ceiling(uint64_t mebibytes) const {
  return mebibytes * std::max<size_t>(size_t{1} << 20, capacity() / 256);
}

// An owner may hold a multiple of what stays free, so a newcomer always finds some room. Large
// transfers stop first, and small ones that cannot wait last: a client whose requests wait for
// memory can still send further ones.
bool Pool::fits(
    const Share& share, Purpose purpose, size_t held, size_t wanted, bool may_wait) const {
  if (wanted <= held) return true;
  const size_t more = wanted - held;
  const size_t free = free_for(share);
  const bool is_small = limits_.is_memory && wanted <= kSmallBytes;
  const Threshold threshold = purpose == Purpose::kFixed ? kFixed
                              : !is_small                ? kLarge
                              : may_wait                 ? kSmall
                                                         : kUrgent;
  if (more <= free && uint64_t{share.used} + more <= std::min(threshold.factor * (free - more + 1),
                                                              ceiling(threshold.mebibytes)))
    return true;
  // The guarantees of all nodes would add up to more than there is, and leave none for heartbeats.
  if (!is_small || (share.is_node && may_wait && wanted > kHeartbeatBytesMax)) return false;
  // A client that has not authenticated yet may share its address with one that never will.
  const bool is_guaranteed =
      share.tier == Tier::kUnauthenticated || share.used + more <= kGuaranteedBytes;
  return is_guaranteed &&
         used_[index_of(share.tier)] + more <= tolerated_in(share.tier) + kCreditBytes;
}

bool Pool::fits(const Reservation& reservation, size_t wanted, bool may_wait) const {
  const size_t held = reservation.is_overdraft_ ? 0 : reservation.amount_;
  return fits(*reservation.share_, reservation.purpose_, held, wanted, may_wait);
}

void Pool::charge(Reservation& reservation, size_t amount, bool as_overdraft) {
  Share& share = *reservation.share_;
  const size_t before = reservation.is_overdraft_ ? 0 : reservation.amount_;
  const size_t after = as_overdraft ? 0 : amount;
  const bool ends_overdraft = reservation.is_overdraft_ && !as_overdraft;
  ASSERT(!reservation.is_overdraft_ || overdraft_for(reservation)->holder == &reservation);
  if (reservation.is_overdraft_ != as_overdraft)
    *overdraft_for(reservation) = {as_overdraft ? &reservation : nullptr, clock_.now()};
  reservation.is_overdraft_ = as_overdraft;
  reservation.amount_ = amount;
  size_t& used = used_[index_of(share.tier)];
  ASSERT(before <= share.used && share.used <= used);
  used = used - before + after;
  share.used = share.used - before + after;
  if (share.is_node) used_by_nodes_ = used_by_nodes_ - before + after;
  const bool may_serve = (after < before || ends_overdraft) && !waiting_.empty();
  const bool may_evict = after > before && limits_.is_memory &&
                         (share.tier == Tier::kUnauthenticated ? share.used > free_in(share.tier)
                                                               : used > tolerated_in(share.tier));
  if (may_serve || may_evict) schedule();
  after_charge(*this);
}

Pool::Overdraft* Pool::overdraft_for(const Reservation& reservation) {
  const Purpose purpose = reservation.purpose_;
  const Tier tier = reservation.share_->tier;
  if (!limits_.is_memory || purpose == Purpose::kFixed || tier == Tier::kUnauthenticated)
    return nullptr;
  // A peer decides how long a transfer takes, so the reserved tier has an overdraft of its own.
  if (purpose == Purpose::kTransfer && tier == Tier::kReserved) return overdrafts_.data();
  return &overdrafts_[static_cast<size_t>(purpose)];
}

// Work leaves an answer behind that cannot wait, so an owner must first read its earlier ones.
bool Pool::may_overdraw(const Reservation& reservation) {
  const Overdraft* overdraft = overdraft_for(reservation);
  const Share& share = *reservation.share_;
  return overdraft != nullptr && overdraft->holder == nullptr &&
         (reservation.purpose_ != Purpose::kWork ||
          share.used <=
              std::min<uint64_t>(limit_of(share.tier) / 8 * 7, ceiling(kUrgent.mebibytes)));
}

bool Pool::try_grant(Reservation& reservation, size_t wanted, bool may_wait) {
  if (wanted <= reservation.amount_ || reservation.is_overdraft_) {
    force(reservation, wanted);
    return true;
  }
  // What was released in this turn belongs to those that have waited for it.
  const bool is_contended = may_wait && is_scheduled_ && !waiting_.empty();
  const bool is_small = limits_.is_memory && wanted <= kSmallBytes;
  if (is_contended && !is_small) return false;
  const bool is_within = fits(reservation, wanted, may_wait);
  if (!is_within && (!may_wait || is_contended || !may_overdraw(reservation))) return false;
  charge(reservation, wanted, !is_within);
  return true;
}

void Pool::force(Reservation& reservation, size_t amount) {
  // What piles up for a peer that does not read counts against its share again, and so ends.
  const bool is_legal = reservation.purpose_ != Purpose::kTransfer || amount <= kTransferBytesMax;
  const bool may_be_overdraft =
      is_legal && (reservation.is_overdraft_ ||
                   (amount > reservation.amount_ && waiting_.empty() && may_overdraw(reservation)));
  charge(reservation, amount, may_be_overdraft && !fits(reservation, amount, false));
}

void Pool::enqueue(Reservation& reservation) {
  if (++reservation.share_->waiting > kWaitingPerOwnerMax && !limits_.is_memory)
    reservation.deadline_ = clock_.now();
  waiting_.push_back(reservation);
  schedule();
}

Error Pool::refusal(Tier tier, std::string_view owner) const {
  count_refusal(limits_.name, tier, owner);
  const std::string limit =
      limits_.is_memory ? join({"memory-budget is ", std::to_string(capacity() >> 20), "Mi"})
                        : join({"the limit for all is ", std::to_string(capacity())});
  Error error =
      fail(Code::kTooManyRequests, join({tier == Tier::kUnauthenticated ? "address " : "", "\"",
                                         owner, "\" has reached the limit of its share of ",
                                         limits_.what, " (", limit, "); please try again later"}));
  error.retry_after_s = 1;
  return error;
}

void Pool::schedule() {
  is_scheduled_ = true;
  clock_.at_turn_end(*this);
}

void Pool::on_turn_end() {
  is_scheduled_ = false;
  for (const Tier tier : {Tier::kUnauthenticated, Tier::kUser, Tier::kReserved}) {
    while (limits_.is_memory && evict_from(tier)) {
    }
  }
  serve_waiters();
  while (serve_overdraft()) {
  }
  arm_timer();
}

// A waiter may destroy any other, and what it allocates counts before the next one is judged.
void Pool::serve_waiters() {
  List<Reservation> unjudged;
  while (Reservation* each = waiting_.front()) {
    each->unlink();
    unjudged.push_back(*each);
  }
  while (Reservation* each = unjudged.front()) {
    if (each->is_overdraft_ || fits(*each, each->wanted_, true)) {
      grant(*each, each->is_overdraft_);
    } else if (each->deadline_ <= clock_.now()) {
      Waiter& waiter = *each->waiter_;
      each->cancel_request();
      waiter.on_refused(*each, each->refusal());
    } else {
      each->unlink();
      waiting_.push_back(*each);
      evict_slow_overdraft(*each);
    }
  }
}

// The reserved tier goes first, and then the owner that holds least.
bool Pool::serve_overdraft() {
  const auto order = [](const Reservation& each) {
    return std::pair(each.share_->tier != Tier::kReserved, each.share_->used);
  };
  Reservation* next = nullptr;
  for (Reservation* each = waiting_.front(); each != nullptr; each = waiting_.next(each)) {
    if (may_overdraw(*each) && (next == nullptr || order(*each) < order(*next))) next = each;
  }
  if (next != nullptr) grant(*next, true);
  return next != nullptr;
}

void Pool::grant(Reservation& reservation, bool as_overdraft) {
  Waiter& waiter = *reservation.waiter_;
  reservation.cancel_request();
  charge(reservation, reservation.wanted_, as_overdraft);
  waiter.on_granted(reservation);
}

void Pool::evict(Reservation& reservation) {
  const Share& share = *reservation.share_;
  count_eviction(limits_.name, share.tier, share.name);
  reservation.holder_->evict();
}

// The largest owner loses its largest holding, and of equal ones the oldest.
bool Pool::evict_from(Tier tier) {
  const bool is_over = used_[index_of(tier)] > tolerated_in(tier);
  if (!is_over && tier != Tier::kUnauthenticated) return false;
  Share* largest = nullptr;
  for (auto& [name, share] : shares_[index_of(tier)]) {
    if (largest == nullptr || share.used > largest->used) largest = &share;
  }
  if (largest == nullptr) return false;
  // Small owners of a tier that is merely crowded keep what they have, unless they are anonymous.
  const bool is_large = largest->used > 2 * kGuaranteedBytes;
  const bool is_over_share = is_large && largest->used > 3 * uint64_t{free_in(tier)};
  if (tier == Tier::kUnauthenticated ? !is_over && !is_over_share : !is_large) return false;
  Reservation* victim = nullptr;
  for (auto* each = largest->members.front(); each != nullptr; each = largest->members.next(each)) {
    Reservation& candidate = each->self;
    if (candidate.holder_ == nullptr || candidate.is_overdraft_) continue;
    if (candidate.amount_ > (victim == nullptr ? 0 : victim->amount_)) victim = &candidate;
  }
  if (victim == nullptr) return false;
  const size_t before = used_[index_of(tier)];
  evict(*victim);
  return used_[index_of(tier)] < before;
}

void Pool::evict_slow_overdraft(const Reservation& waiting) {
  const Overdraft* overdraft = overdraft_for(waiting);
  Reservation* holder = overdraft == nullptr ? nullptr : overdraft->holder;
  if (holder == nullptr || holder->holder_ == nullptr || holder->share_ == waiting.share_) return;
  const bool is_larger = holder->share_->used > waiting.share_->used + waiting.wanted_;
  if (clock_.now() - overdraft->since >= (is_larger ? kLargeOwnerOverdraftTime : kOverdraftTime))
    evict(*holder);
}

void Pool::arm_timer() {
  if (waiting_.empty()) {
    if (timer_ != nullptr) timer_->disarm();
    return;
  }
  Mono next = clock_.now() + kCheckInterval;
  for (Reservation* each = waiting_.front(); each != nullptr; each = waiting_.next(each))
    next = std::min(next, each->deadline_);
  if (timer_ == nullptr) timer_ = clock_.timer(*this);
  timer_->arm(next);
}

void Pool::write_limits(metrics::Text& out) const {
  const size_t limits[kTiers] = {limits_.unauthenticated, limits_.users, limits_.reserve};
  for (size_t tier = 0; tier < kTiers; ++tier) {
    const std::string_view name = tier_name(static_cast<Tier>(tier));
    if (limits[tier] > 0)
      out.sample(metrics::labels({{"resource", limits_.name}, {"tier", name}}), limits[tier]);
  }
}

void Pool::write_shares(metrics::Text& out) const {
  for (const auto& shares : shares_) {
    for (const auto& [name, share] : shares) {
      uint64_t used = share.used;
      for (const Overdraft& each : overdrafts_) {
        if (each.holder != nullptr && each.holder->share_ == &share) used += each.holder->amount_;
      }
      out.sample(
          metrics::labels(
              {{"owner", name}, {"resource", limits_.name}, {"tier", tier_name(share.tier)}}),
          used);
    }
  }
}

}  // namespace coracle::budget
