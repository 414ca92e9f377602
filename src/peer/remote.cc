// SPDX-License-Identifier: GPL-2.0-or-later
#include "peer/remote.h"

#include <algorithm>

#include "base/backoff.h"
#include "peer/bounds.h"
#include "store/backup/fence.h"

namespace coracle::peer {

namespace {
constexpr uint32_t kFormerMemberTries = 1000;  // about an hour; then it is called less often
}  // namespace

void Remote::list(const std::vector<port::Endpoint>& endpoints) {
  const bool same =
      std::equal(endpoints.begin(), endpoints.end(), endpoints_.begin(), endpoints_.end(),
                 [](const auto& a, const auto& b) { return a.host == b.host && a.port == b.port; });
  if (listed_ && same) return;
  listed_ = true;
  endpoints_ = endpoints;
  next_ = 0;
  failures_ = 0;
  news.forget();
  retry_->disarm();
  want_call();
}

void Remote::unlist() {
  listed_ = false;
  retry_->disarm();
}

void Remote::learn(const port::Endpoint& endpoint) {
  learned_ = endpoint;
  next_ = 0;
}

void Remote::doubt(const Doubt& doubt) {
  if (doubted.informant != raft::kNobody) return;
  doubted = doubt;
  doubted.since = clock_.now();
  doubt_ = clock_.timer(*this);
  doubt_->arm(clock_.now() + kContestTime);
}

void Remote::on_alarm(port::Timer& timer) {
  if (&timer == retry_.get()) return owner_.call(*this);
  owner_.on_doubt_over(*this);
}

void Remote::want_call() {
  if (!listed_ || current != nullptr || calling != nullptr || retry_->armed()) return;
  if (endpoints_.empty() && !learned_) return;
  retry_->arm(clock_.now() + patience_);
}

void Remote::call_at(Mono at) {
  if (!listed_) return;
  retry_->arm(std::max(at, clock_.now()));
}

std::optional<port::Endpoint> Remote::next_endpoint() {
  const size_t all = endpoints_.size() + (learned_ ? 1 : 0);
  if (all == 0) return std::nullopt;
  const size_t at = next_++ % all;
  if (!learned_) return endpoints_[at];
  return at == 0 ? *learned_ : endpoints_[at - 1];
}

void Remote::failed(port::Random& random, bool refused) {
  retry(random, refused, patience_);
}

// Nobody is waited for then: if it died, the others need to know at the same time, or who asks
// first for their votes asks in vain.
void Remote::lost(port::Random& random, bool refused, Duration lasted) {
  if (lasted >= kSteady) failures_ = 0;
  retry(random, refused, failures_ == 0 ? Duration() : patience_);
}

// Half of the wait is left to chance, so that members do not call in step.
void Remote::retry(port::Random& random, bool refused, Duration patience) {
  if (!listed_) return;
  if (store::is_former_member(id()) && failures_ > kFormerMemberTries) refused = true;
  const Backoff backoff =
      refused ? Backoff(kRefusedFirst, kRefusedMost) : Backoff(kRetryFirst, kRetryMost);
  const Duration most = backoff.after(++failures_);
  const auto part = static_cast<int64_t>(random.next() % 512);
  retry_->arm(clock_.now() + patience + nanoseconds(most.ns / 1024 * (512 + part)));
}

}  // namespace coracle::peer
