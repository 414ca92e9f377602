// SPDX-License-Identifier: GPL-2.0-or-later
// A limited resource, shared out among owners. README.md has the rules.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/list.h"
#include "base/metrics.h"
#include "base/result.h"
#include "budget/owner.h"
#include "port/clock.h"

namespace coracle::budget {

class Pool;
class Reservation;

// Each purpose but the first has an overdraft: room for one reservation beyond the pool, so that a
// request of any legal size gets its turn. They are separate because one request may need several.
enum class Purpose : uint8_t {
  kFixed,     // held for as long as the owner likes: a connection, a watch, a stream
  kTransfer,  // a request that is being received, or an answer that is being sent
  kWork,      // what a request needs while it is processed
  kUpstream,  // an answer that the daemon reads from a webhook or a Pod
  kImage,     // what pulling an image needs
};

// Called at the end of a turn, exactly once for each request() that returned false.
class Waiter {
 public:
  virtual void on_granted(Reservation& reservation) = 0;
  virtual void on_refused(Reservation& reservation, const Error& why) = 0;

 protected:
  ~Waiter() = default;
};

// What can be closed to make room, such as a connection.
class Evictable {
 public:
  virtual void evict() = 0;  // It is called at the end of a turn, and releases its reservations.

 protected:
  ~Evictable() = default;
};

// An amount that is charged to an owner until it is destroyed. The pool must outlive it.
class Reservation final : public Link<Reservation> {
 public:
  explicit Reservation(Purpose purpose = Purpose::kFixed, Evictable* holder = nullptr)
      : holder_(holder),
        purpose_(purpose) {}
  ~Reservation() { close(); }

  // Names the owner. What is held already moves to the new one, even if it does not fit.
  void open(Pool& pool, const Owner& owner);
  void open_like(const Reservation& other);
  // As open(), but false and without effect if what is held does not fit the new owner's share.
  bool try_move(const Owner& owner);
  void close();

  // These set the whole amount. Without an owner they succeed, and charge nothing.
  bool try_resize(size_t amount);
  // False: the waiter is called when the amount was granted, or when `patience` has run out.
  bool request(size_t amount, Waiter& waiter, std::optional<Duration> patience);
  void force(size_t amount);  // for what is allocated already, or cannot wait
  void cancel_request();
  Result<> take(Pool& pool, const Owner& owner, size_t amount);  // open(), try_resize(), refusal()
  // The 429 for a try_resize() or try_move() that failed; it names the limit, and is counted.
  Error refusal() const;
  Error refusal_for(const Owner& owner) const;

  size_t amount() const { return amount_; }
  bool is_open() const { return share_ != nullptr; }
  bool is_waiting() const { return waiter_ != nullptr; }
  bool is_owned_by(const Owner& owner) const;
  Tier tier() const;

 private:
  friend class Pool;
  struct Share;
  struct Member : Link<Member> {
    explicit Member(Reservation& reservation) : self(reservation) {}
    Reservation& self;
  };
  void join(Share& share);

  Member member_{*this};
  Share* share_ = nullptr;
  Evictable* const holder_;
  Waiter* waiter_ = nullptr;
  size_t amount_ = 0;
  size_t wanted_ = 0;
  Mono deadline_;
  const Purpose purpose_;
  bool is_overdraft_ = false;
};

struct Reservation::Share {
  Pool* pool = nullptr;
  Tier tier = Tier::kUnauthenticated;
  std::string_view name;  // the key in the pool's map
  size_t used = 0;        // without overdrafts
  size_t waiting = 0;
  bool is_node = false;
  List<Member> members;  // oldest first
};

struct PoolLimits {
  std::string_view name;   // in metrics: "memory"
  std::string_view what;   // in messages: "open watches"
  size_t unauthenticated;  // for all addresses together
  size_t users;
  size_t reserve;  // The reserved tier may also use what users leave free.
  bool is_memory = false;
};

class Pool final : port::TurnEnd, port::Alarm {
 public:
  Pool(port::Clock& clock, const PoolLimits& limits)
      : clock_(clock),
        limits_(limits),
        base_reserve_(limits.reserve) {}
  ~Pool();
  Pool(const Pool&) = delete;
  Pool& operator=(const Pool&) = delete;

  const PoolLimits& limits() const { return limits_; }
  size_t capacity() const { return limits_.unauthenticated + limits_.users + limits_.reserve; }
  void set_extra_reserve(size_t amount);  // on top of the reserve that it was made with
  size_t used() const;                    // with overdrafts
  size_t used_by(const Owner& owner) const;
  void write_limits(metrics::Text& out) const;
  void write_shares(metrics::Text& out) const;

 private:
  friend class Reservation;
  using Share = Reservation::Share;
  struct Overdraft {
    Reservation* holder = nullptr;
    Mono since;
  };
  static constexpr size_t kOverdrafts = 5;

  Share& share_of(const Owner& owner);
  void drop_if_unused(Share& share);
  size_t limit_of(Tier tier) const;
  size_t free_in(Tier tier) const;
  size_t free_for(const Share& share) const;
  size_t tolerated_in(Tier tier) const;
  uint64_t ceiling(uint64_t mebibytes) const;
  bool fits(const Share& share, Purpose purpose, size_t held, size_t wanted, bool may_wait) const;
  bool fits(const Reservation& reservation, size_t wanted, bool may_wait) const;
  void charge(Reservation& reservation, size_t amount, bool as_overdraft);
  Overdraft* overdraft_for(const Reservation& reservation);
  bool may_overdraw(const Reservation& reservation);
  bool try_grant(Reservation& reservation, size_t wanted, bool may_wait);
  void force(Reservation& reservation, size_t amount);
  void enqueue(Reservation& reservation);
  Error refusal(Tier tier, std::string_view owner) const;

  void on_turn_end() override;
  void on_alarm(port::Timer&) override { schedule(); }
  void schedule();
  void serve_waiters();
  bool serve_overdraft();
  void grant(Reservation& reservation, bool as_overdraft);
  void evict(Reservation& reservation);
  bool evict_from(Tier tier);
  void evict_slow_overdraft(const Reservation& waiting);
  void arm_timer();

  port::Clock& clock_;
  PoolLimits limits_;
  const size_t base_reserve_;
  std::array<std::map<std::string, Share, std::less<>>, kTiers> shares_;
  std::array<size_t, kTiers> used_{};
  size_t used_by_nodes_ = 0;  // of the reserved tier
  std::array<Overdraft, kOverdrafts> overdrafts_{};
  List<Reservation> waiting_;
  std::unique_ptr<port::Timer> timer_;  // made for the first waiter
  bool is_scheduled_ = false;
};

}  // namespace coracle::budget
