// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/watcher.h"

#include <algorithm>

#include "api/crd/custom_kinds.h"
#include "api/network/agent_link.h"
#include "apiserver/rest/formatting_charge.h"
#include "apiserver/rest/watch_events.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "json/writer.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kEventNames[] = {"ADDED", "MODIFIED", "DELETED"};

std::string object_event(
    std::string_view type, const View& view, Format format, Wall now, bool columns) {
  std::string object;
  append_formatted(object, view, format, now, columns);
  return watch_event(type, object, format);
}

// The tests that need no tree.
bool may_match(const Selection& selection, const api::ObjectRef& object) {
  return object && (selection.name().empty() || selection.name() == object->name()) &&
         (selection.node().empty() || selection.node() == api::node_of(*object));
}

}  // namespace

bool SharedChange::matches(const Selection& selection, bool before) {
  const api::ObjectRef& object = before ? change_.before : change_.after;
  if (!may_match(selection, object)) return false;
  if (!selection.needs_object() && selection.labels().empty()) return true;
  std::optional<json::Tree>& tree = (selection.needs_object() ? objects_ : labels_)[before ? 0 : 1];
  if (selection.needs_object())
    return selection.matches_object(tree ? tree->root() : object->parse(tree.emplace()));
  return selection.labels().matches(
      tree ? tree->root() : api::parse_part(*object, {"metadata", "labels"}, tree.emplace()));
}

std::string_view SharedChange::encoded(Event event,
                                       const api::Kind& spoken,
                                       bool left_selection,
                                       Look look) {
  const uint32_t key =
      (static_cast<uint32_t>(event) * Format::kNumbers + look.format.number()) * 4 +
      (look.columns ? 2u : 0u) + (left_selection ? 1u : 0u);
  for (const Encoded& done : encoded_) {
    if (done.key == key && done.spoken == &spoken) return done.text;
  }
  const api::ObjectRef& object = left_selection ? change_.before : change_.after;
  Encoded made{key, &spoken, {}};
  made.text =
      object_event(kEventNames[static_cast<size_t>(event)],
                   {&spoken, object->text(), change_.version}, look.format, now_, look.columns);
  encoded_.push_back(std::move(made));
  return encoded_.back().text;
}

const std::string& SharedChange::view(const AgentWatch& agent, bool before) {
  std::string& view = views_[before ? 0 : 1];
  if (view.empty()) view = agent.view((before ? change_.before : change_.after)->text());
  return view;
}

Watcher::Watcher(Parts& parts, WatchResponse& out, WatchTerms terms)
    : parts_(parts),
      watches_(parts.watches),
      out_(out),
      terms_(std::move(terms)),
      timer_(parts.clock.timer(*this)),
      entry_(watches_.watchers_.emplace(
          watch_topic(*terms_.kind, terms_.selection.name(), terms_.selection.node()), this)) {
  arm_timer();
}

Watcher::~Watcher() {
  watches_.watchers_.erase(entry_);
}

void Watcher::start(std::unique_ptr<store::Rows> rows) {
  start_watch_response(out_.response, terms_.format.protobuf);
  if (rows != nullptr) {
    rows_ =
        std::make_unique<ShownRows>(parts_, *terms_.spoken, std::move(rows), *this, &out_.response);
    seen_ = rows_->version();
  } else {
    seen_ = terms_.from;
    const Result<store::Position> position = position_after_seen();
    if (!position) return send_error(too_old(seen_, watches_.store_.version()));
    position_ = *position;
    phase_ = Phase::kCatchingUp;
  }
  run();
}

void Watcher::on_drained() {
  run();
}

void Watcher::go_on(const api::Kind& as, const Error* why) {
  waits_ = false;
  if (why != nullptr && terms_.kind == &as) return send_error(*why);
  run();
}

void Watcher::run() {
  if (waits_) return;
  if (phase_ == Phase::kInitial && !send_initial()) return;
  if (phase_ == Phase::kCatchingUp) catch_up();
}

bool Watcher::send_initial() {
  store::Rows::Row row;
  for (;;) {
    const Result<ShownRows::Read> read = rows_->next(row);
    if (!read) {
      send_error(read.error());
      return false;
    }
    if (*read == ShownRows::Read::kWait) return false;
    if (*read == ShownRows::Read::kEnd) break;
    FormattingCharge charge;
    if (!charge_or_end(charge, row.text)) return false;
    if (terms_.selection.matches(row.text) && !send_row(row)) return false;
  }
  rows_.reset();
  out_.response.hold(0);
  if (terms_.mark_end_of_initial) send_bookmark(seen_, true);
  const Result<store::Position> position = position_after_seen();
  if (!position) {
    send_error(too_old(seen_, watches_.store_.version()));
    return false;
  }
  position_ = *position;
  phase_ = Phase::kCatchingUp;
  return true;
}

bool Watcher::charge_or_end(FormattingCharge& charge, std::string_view text) {
  const bool is_parsed =
      terms_.format.needs_tree() || (terms_.agent && terms_.agent->is_reduced({}));
  const Result<> taken = charge.take(parts_, text, terms_.selection, is_parsed);
  if (!taken) send_error(taken.error());
  return static_cast<bool>(taken);
}

bool Watcher::send_row(const store::Rows::Row& row) {
  if (AgentWatch* agent = terms_.agent.get()) {
    const std::string_view name = row.key.substr(row.key.rfind('/') + 1);
    if (agent->is_known(name, row.text, row.version)) return true;
    if (agent->is_reduced(name)) return send_view("ADDED", agent->view(row.text), row.version);
  }
  const View view{terms_.spoken, row.text, row.version};
  const std::string event =
      object_event("ADDED", view, terms_.format, watches_.clock_.wall(), !columns_sent_);
  columns_sent_ = true;
  return send(event);
}

bool Watcher::send_view(std::string_view type, std::string_view view, uint64_t version) {
  std::string event;
  append_plain_event(event, type, view, version);
  return send(event);
}

bool Watcher::catch_up() {
  for (;;) {
    api::Change change;
    const store::Position here = position_;
    switch (watches_.store_.read(position_, change)) {
      case store::RingRead::kEnd:
        phase_ = Phase::kLive;
        out_.response.hold(0);
        return true;
      case store::RingRead::kLost:
        end();
        return false;
      case store::RingRead::kChange:
        break;
    }
    FormattingCharge charges[2];
    for (size_t at = 0; at < 2 && (terms_.ns.empty() || change.after->ns() == terms_.ns); ++at) {
      const api::ObjectRef& object = at == 0 ? change.after : change.before;
      if (may_match(terms_.selection, object) && !charge_or_end(charges[at], object->text()))
        return false;
    }
    SharedChange shared(change, watches_.clock_.wall());
    if (deliver(shared)) continue;
    if (waits_ || is_deferred_) position_ = here;
    return false;
  }
}

void Watcher::offer(SharedChange& shared) {
  seen_ = std::max(seen_, shared.change().version - 1);  // Those between were of other topics.
  if (!deliver(shared)) fall_behind();
}

// From now on the ring is read; the next change to read is the one after the last delivered.
void Watcher::fall_behind() {
  const Result<store::Position> position = position_after_seen();
  if (!position) return end();
  position_ = *position;
  phase_ = Phase::kCatchingUp;
}

// False: the buffer is full now and the event itself was taken, or it waits for the change or for
// memory.
bool Watcher::deliver(SharedChange& shared) {
  const api::Change& change = shared.change();
  if (change.version <= seen_) return true;
  const bool concerns = api::same_resource(change.after->kind(), *terms_.kind) &&
                        (terms_.ns.empty() || change.after->ns() == terms_.ns);
  const api::Change* shown = &change;
  if (concerns) shown = watches_.shown_.show(parts_, change, *terms_.kind);
  waits_ = shown == nullptr;
  is_deferred_ = false;
  if (waits_) return false;
  bool has_room = true;
  if (concerns && shown == &change) {
    has_room = tell(shared);
  } else if (concerns) {
    SharedChange own(*shown, parts_.clock.wall());
    has_room = tell(own);
  }
  if (!is_deferred_) seen_ = change.version;
  return has_room;
}

bool Watcher::tell(SharedChange& shared) {
  const api::Change& change = shared.change();
  using Event = SharedChange::Event;
  const bool is = shared.matches(terms_.selection, false);
  const bool was =
      change.type == api::ChangeType::kModified && shared.matches(terms_.selection, true);
  Event event = Event::kModified;
  if (change.type == api::ChangeType::kDeleted) {
    if (!is) return true;
    event = Event::kDeleted;
  } else if (is && !was) {
    event = Event::kAdded;
  } else if (!is && was) {
    event = Event::kDeleted;
  } else if (!is) {
    return true;
  }
  const bool left = was && !is;
  if (terms_.agent && terms_.agent->is_reduced(change.after->name())) {
    const std::string& view = shared.view(*terms_.agent, left);
    if (event == Event::kModified && view == shared.view(*terms_.agent, true)) return true;
    return send_view(kEventNames[static_cast<size_t>(event)], view, change.version);
  }
  const bool columns = terms_.format.shape == Shape::kTable && !columns_sent_;
  const bool has_room = send(shared.encoded(event, *terms_.spoken, left, {terms_.format, columns}));
  columns_sent_ = columns_sent_ || !is_deferred_;
  return has_room;
}

bool Watcher::send(std::string_view event) {
  http::Response& response = out_.response;
  const bool is_row = phase_ == Phase::kInitial;  // which rows_ has reserved
  is_deferred_ = !is_row && !response.reserve(event.size());
  if (is_deferred_) return false;
  response.write(event);
  if (!is_row) response.hold(0);
  return response.backlog() < limits::kSendBufferBytesMax;
}

void Watcher::send_bookmark(uint64_t version, bool initial_end) {
  const api::Kind& kind = *terms_.spoken;
  std::string annotations;
  if (initial_end)
    annotations = initial_end_annotations(api::kUnchangedAnnotation,
                                          terms_.agent ? terms_.agent->take_unchanged() : "");
  std::string object = bookmark_object(kind, version, annotations, terms_.format);
  if (terms_.format.shape == Shape::kTable) {
    std::string head;
    append_table_head(head, {&kind, terms_.format.beta, list_metadata(version), !columns_sent_});
    columns_sent_ = true;
    object = join({head, "{\"cells\":[],\"object\":", object, "}]}"});
  }
  out_.response.write(watch_event("BOOKMARK", object, terms_.format));
}

void Watcher::send_error(const Error& error) {
  out_.response.write(error_event(error, terms_.format));
  end();
}

void Watcher::arm_timer() {
  const Duration wait =
      terms_.agent ? terms_.agent->bookmark_interval() : limits::kBookmarkInterval;
  const bool has_bookmarks = terms_.bookmarks && wait.ns > 0;
  timer_->arm(has_bookmarks ? std::min(terms_.deadline, parts_.clock.now() + wait)
                            : terms_.deadline);
}

void Watcher::on_alarm(port::Timer&) {
  if (parts_.clock.now() >= terms_.deadline) return end();
  arm_timer();
  if (phase_ != Phase::kLive) return;
  seen_ = std::max(seen_, watches_.delivered_);
  send_bookmark(seen_, false);
}

Result<store::Position> Watcher::position_after_seen() const {
  return watches_.store_.position_after(seen_, api::storage_prefix(*terms_.kind));
}

void Watcher::expire() {
  send_error(too_old(seen_, watches_.store_.version()));
}

void Watcher::end() {
  out_.finish();
}

}  // namespace coracle::apiserver
