// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/watch.h"

#include "apiserver/options.h"
#include "apiserver/rest/list.h"
#include "apiserver/rest/watcher.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/tooth.h"

namespace coracle::apiserver {
namespace {

constexpr int64_t kTimeoutSecondsMin =
    1800;  // without timeoutSeconds: a random time between this and twice this
constexpr Duration kSuspendAfter = seconds(4);  // longer than an election on healthy disks

WatchTerms start_of(const Options& options, uint64_t newest) {
  WatchTerms terms;
  const uint64_t wanted = parse_unsigned(options.resource_version).value_or(0);
  if (options.send_initial_events) {
    terms.initial_events = *options.send_initial_events;
    terms.mark_end_of_initial = terms.initial_events && options.bookmarks;
    terms.from = wanted == 0 ? newest : wanted;
  } else {
    terms.initial_events = wanted == 0;
    terms.from = wanted;
  }
  return terms;
}

}  // namespace

Watches::Watches(port::Clock& clock, port::Random& random, store::Store& store)
    : clock_(clock),
      random_(random),
      store_(store),
      timer_(clock.timer(*this)),
      suspend_timer_(clock.timer(*this)),
      snapshots_seen_(store.snapshots_installed()),
      delivered_(store.version()) {
  store_.subscribe(*this);
  store_.membership().listen(*this);
  on_standing();
}

Watches::~Watches() {
  store_.membership().unlisten(*this);
  store_.unsubscribe(*this);
}

// A lone server whose disk has failed still shows all that was ever acknowledged.
void Watches::on_standing() {
  const store::Standing standing = store_.membership().standing();
  const bool alone = store_.membership().members().size() == 1 && !standing.removed;
  if (alone || (standing.leader != raft::kNobody && !standing.stalled)) {
    suspended_ = false;
    suspend_timer_->disarm();
  } else if (!suspended_ && !suspend_timer_->armed()) {
    suspend_timer_->arm(clock_.now() + (standing.stalled ? seconds(1) : kSuspendAfter));
  }
}

void Watches::suspend() {
  suspended_ = true;
  while (Watcher* watcher = watchers_.front())
    watcher->end();
}

void Watches::expire_all() {
  snapshots_seen_ = store_.snapshots_installed();
  if (bites(Tooth::kWatchGapAfterSnapshot)) return;
  while (Watcher* watcher = watchers_.front())
    watcher->expire();
}

Result<Next> Watches::open(Parts& parts, Exchange& exchange) {
  const Request& request = exchange.request;
  TRY(check_list_options(request));
  if (snapshots_seen_ != store_.snapshots_installed()) expire_all();
  WatchTerms terms = start_of(request.options, store_.version());
  terms.format = TRY(negotiate(request));
  terms.selection = TRY(Selection::read(request));
  terms.agent = TRY(AgentWatch::read(request, terms.format));
  if (request.options.send_initial_events.value_or(false)) {
    const uint64_t wanted = parse_unsigned(request.options.resource_version).value_or(0);
    TRY(check_not_in_future(wanted, store_.version()));
  }
  const int64_t timeout =
      request.options.timeout_s.value_or(0) > 0
          ? *request.options.timeout_s
          : kTimeoutSecondsMin + static_cast<int64_t>(random_.next() % kTimeoutSecondsMin);
  terms.deadline = clock_.now() + seconds(std::min(timeout, int64_t{24} * 3600));
  auto owned = std::make_unique<Watcher>(parts, exchange, std::move(terms));
  Watcher& watcher = *owned;
  TRY(watcher.take_place());
  exchange.stream = std::move(owned);
  exchange.lasts();
  // An idle watch keeps nothing that it does not need.
  static_cast<void>(std::exchange(exchange.request.http, {}));
  look_again_at(watcher.next_look());
  watcher.start();
  return Next::kDone;
}

void Watches::on_change(const api::Change& change) {
  if (snapshots_seen_ != store_.snapshots_installed()) expire_all();
  delivered_ = change.version;
  SharedChange shared(change, clock_.wall());
  for (Watcher* watcher = watchers_.front(); watcher != nullptr;) {
    Watcher* next = watchers_.next(watcher);
    if (watcher->is_live()) watcher->offer(shared);
    watcher = next;
  }
}

void Watches::on_shown(const api::Kind& as, const Error* why) {
  for (Watcher* watcher = watchers_.front(); watcher != nullptr;) {
    Watcher* next = watchers_.next(watcher);
    if (watcher->waits()) watcher->go_on(as, why);
    watcher = next;
  }
}

void Watches::look_again_at(Mono when) {
  if (timer_->armed() && next_look_ <= when) return;
  next_look_ = when;
  timer_->arm(when);
}

void Watches::on_alarm(port::Timer& timer) {
  if (&timer == suspend_timer_.get()) return suspend();
  const Mono now = clock_.now();
  for (Watcher* watcher = watchers_.front(); watcher != nullptr;) {
    Watcher* next = watchers_.next(watcher);
    if (watcher->overdue(now)) {
      watcher->end();
    } else {
      watcher->bookmark_if_due(now, delivered_);
    }
    watcher = next;
  }
  for (Watcher* watcher = watchers_.front(); watcher != nullptr;
       watcher = watchers_.next(watcher)) {
    look_again_at(watcher->next_look());
  }
}

}  // namespace coracle::apiserver
