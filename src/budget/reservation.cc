// SPDX-License-Identifier: GPL-2.0-or-later
#include <utility>

#include "budget/pool.h"

namespace coracle::budget {

void Reservation::open(Pool& pool, const Owner& owner) {
  if (!is_owned_by(owner)) join(pool.share_of(owner));
}

void Reservation::open_like(const Reservation& other) {
  if (other.share_ != nullptr && other.share_ != share_) join(*other.share_);
}

void Reservation::join(Share& share) {
  ASSERT(!is_waiting());
  const size_t held = amount_;
  close();
  share_ = &share;
  share.members.push_back(member_);
  if (held > 0) force(held);
}

bool Reservation::try_move(const Owner& owner) {
  if (share_ == nullptr || is_owned_by(owner)) return true;
  Pool& pool = *share_->pool;
  Share& share = pool.share_of(owner);
  if (!is_overdraft_ && !pool.fits(share, purpose_, 0, amount_, false)) {
    pool.drop_if_unused(share);
    return false;
  }
  join(share);
  return true;
}

void Reservation::close() {
  if (share_ == nullptr) return;
  cancel_request();
  Pool& pool = *share_->pool;
  pool.charge(*this, 0, false);
  member_.unlink();
  pool.drop_if_unused(*std::exchange(share_, nullptr));
}

bool Reservation::try_resize(size_t amount) {
  return share_ == nullptr || share_->pool->try_grant(*this, amount, false);
}

bool Reservation::request(size_t amount, Waiter& waiter, std::optional<Duration> patience) {
  if (share_ == nullptr) return true;
  Pool& pool = *share_->pool;
  if (!is_waiting() && pool.try_grant(*this, amount, true)) return true;
  wanted_ = amount;
  if (std::exchange(waiter_, &waiter) != nullptr) return false;  // It keeps its place.
  deadline_ = patience ? pool.clock_.now() + *patience : Mono{INT64_MAX};
  pool.enqueue(*this);
  return false;
}

void Reservation::force(size_t amount) {
  if (share_ != nullptr && amount != amount_) share_->pool->force(*this, amount);
}

void Reservation::cancel_request() {
  if (std::exchange(waiter_, nullptr) == nullptr) return;
  unlink();
  ASSERT(share_->waiting > 0);
  --share_->waiting;
}

Result<> Reservation::take(Pool& pool, const Owner& owner, size_t amount) {
  open(pool, owner);
  if (try_resize(amount)) return {};
  return refusal();
}

Error Reservation::refusal() const {
  return share_->pool->refusal(share_->tier, share_->name);
}

Error Reservation::refusal_for(const Owner& owner) const {
  return share_->pool->refusal(owner.tier, owner.name);
}

bool Reservation::is_owned_by(const Owner& owner) const {
  return share_ != nullptr && share_->tier == owner.tier && share_->name == owner.name;
}

Tier Reservation::tier() const {
  return share_ == nullptr ? Tier::kUnauthenticated : share_->tier;
}

}  // namespace coracle::budget
