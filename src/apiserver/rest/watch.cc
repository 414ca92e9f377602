// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/watch.h"

#include "apiserver/options.h"
#include "apiserver/rest/list.h"
#include "apiserver/rest/watch_events.h"
#include "apiserver/rest/watcher.h"
#include "apiserver/views/view_watcher.h"
#include "base/bytes.h"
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

std::string watch_topic(const api::Kind& kind, std::string_view name, std::string_view node) {
  return join({api::storage_prefix(kind), name, "/", name.empty() ? node : ""});
}

Watches::Watches(port::Clock& clock,
                 port::Random& random,
                 store::Store& store,
                 budget::Budget& budget)
    : clock_(clock),
      random_(random),
      store_(store),
      suspend_timer_(clock.timer(*this)),
      snapshots_seen_(store.snapshots_installed()),
      views_(clock, store, budget),
      agents_(clock, budget),
      delivered_(store.version()) {
  subscription_ += store_.subscribe({this, &Watches::on_change});
  subscription_ += store_.membership().subscribe_to_standing({this, &Watches::on_standing});
  on_standing();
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

void Watches::on_alarm(port::Timer&) {
  suspended_ = true;
  views_.end_all();
  while (!watchers_.empty())
    watchers_.begin()->second->end();
}

void Watches::expire_all() {
  snapshots_seen_ = store_.snapshots_installed();
  if (bites(Tooth::kWatchGapAfterSnapshot)) return;
  views_.end_all();
  while (!watchers_.empty())
    watchers_.begin()->second->expire();
}

Result<Next> Watches::open(Parts& parts, Exchange& exchange) {
  const Request& request = exchange.request;
  TRY(check_list_options(request));
  if (snapshots_seen_ != store_.snapshots_installed()) expire_all();
  WatchTerms terms = start_of(request.options, store_.version());
  terms.kind = request.kind;
  terms.spoken = &request.spoken();
  terms.ns = request.ns;
  terms.bookmarks = request.options.bookmarks;
  terms.format = TRY(negotiate(request));
  terms.selection = TRY(Selection::read(request));
  terms.agent = TRY(AgentWatch::read(request, terms.format, agents_));
  if (request.options.send_initial_events.value_or(false)) {
    const uint64_t wanted = parse_unsigned(request.options.resource_version).value_or(0);
    TRY(check_not_in_future(wanted, store_.version()));
  }
  const int64_t timeout =
      request.options.timeout_s.value_or(0) > 0
          ? *request.options.timeout_s
          : kTimeoutSecondsMin + static_cast<int64_t>(random_.next() % kTimeoutSecondsMin);
  terms.deadline = clock_.now() + seconds(std::min(timeout, int64_t{24} * 3600));
  const bool is_view = ViewWatcher::can_serve(terms) && views_.serves(*terms.kind);
  if (!is_view && terms.agent && terms.agent->since() > 0)
    return too_old(terms.agent->since(), store_.version());
  std::unique_ptr<store::Rows> rows;
  if (terms.initial_events && !is_view) rows = TRY(newest_rows(parts, request, terms.selection));

  WatchResponse& out = *TRY(exchange.become_watch());
  if (is_view) {
    out.stream = std::make_unique<ViewWatcher>(parts, out, views_, std::move(terms));
  } else {
    out.stream = std::make_unique<Watcher>(parts, out, std::move(terms));
    static_cast<Watcher&>(*out.stream).start(std::move(rows));
  }
  return Next::kDone;
}

void Watches::on_change(const api::Change& change) {
  if (snapshots_seen_ != store_.snapshots_installed()) expire_all();
  delivered_ = change.version;
  views_.on_change(change);
  if (watchers_.empty()) return;

  const api::Object& object = *change.after;
  SharedChange shared(change, clock_.wall());
  offer(watch_topic(object.kind(), {}, {}), shared);
  offer(watch_topic(object.kind(), object.name(), {}), shared);
  // A Pod never leaves its node.
  const std::string_view node = &object.kind() == &api::kPod ? api::node_of(object) : "";
  if (!node.empty()) offer(watch_topic(object.kind(), {}, node), shared);
}

void Watches::offer(const std::string& topic, SharedChange& shared) {
  for (auto [at, end] = watchers_.equal_range(topic); at != end;) {
    Watcher& watcher = *(at++)->second;
    if (watcher.is_live()) watcher.offer(shared);
  }
}

void Watches::on_shown(const api::Kind& as, const Error* why) {
  for (auto at = watchers_.begin(); at != watchers_.end();) {
    Watcher& watcher = *(at++)->second;
    if (watcher.waits()) watcher.go_on(as, why);
  }
}

}  // namespace coracle::apiserver
