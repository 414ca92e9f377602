// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/views/view_watcher.h"

#include "api/apply/unmanaged.h"
#include "api/network/agent_link.h"
#include "apiserver/rest/watch_events.h"
#include "base/limits.h"

namespace coracle::apiserver {

bool ViewWatcher::can_serve(const WatchTerms& terms) {
  const bool has_network_view = terms.kind == &api::kPod || terms.kind == &api::kNamespace;
  return terms.agent != nullptr && terms.agent->bookmark_interval().ns == 0 && terms.ns.empty() &&
         terms.selection.everything() && terms.initial_events == terms.mark_end_of_initial &&
         (terms.format.shape == Shape::kNetworkView) == has_network_view;
}

ViewWatcher::ViewWatcher(Parts& parts, WatchResponse& out, ViewWatches& watches, WatchTerms terms)
    : store_(parts.store),
      out_(out),
      watches_(watches),
      kind_(*terms.kind),
      agent_(std::move(terms.agent)),
      deadline_(parts.clock.timer(*this)),
      cursor_(terms.initial_events ? agent_->since() : terms.from),
      has_own_node_changed_(&kind_ == &api::kNode),
      is_listing_(terms.initial_events) {
  deadline_->arm(terms.deadline);
  watches_.add(*this);
  start_watch_response(out_.response, false);
  out_.response.hold(agent_->held_bytes());
  watches_.enqueue(*this);
}

void ViewWatcher::on_drained() {
  is_blocked_ = false;
  watches_.enqueue(*this);
}

void ViewWatcher::on_own_node_changed() {
  has_own_node_changed_ = true;
  watches_.enqueue(*this);
}

size_t ViewWatcher::serve(const ViewTable& table) {
  if (is_listing_ && cursor_ == 0) listed_at_ = store_.version();
  const bool has_checksum = is_listing_ && agent_->since() > 0;  // It reveals a missed removal.
  if (!has_checksum && std::max(cursor_, listed_at_) < table.compacted())
    return fail_with(too_old(cursor_, store_.version()));
  if (std::exchange(has_own_node_changed_, false)) {
    Result<api::ObjectRef> own = store_.find(api::kNode, {}, node());
    if (!own) return fail_with(own.error());
    own_node_ = std::move(*own);
  }

  http::Response& response = out_.response;
  std::string out;
  is_blocked_ = !fill(table, out);
  if (!is_blocked_) cursor_ = std::max(cursor_, store_.version());
  if (!is_blocked_ && std::exchange(is_listing_, false)) {
    const std::string annotations =
        has_checksum
            ? initial_end_annotations(api::kChecksumAnnotation, std::to_string(table.checksum()))
            : initial_end_annotations(api::kUnchangedAnnotation, agent_->take_unchanged());
    out += watch_event("BOOKMARK", bookmark_object(kind_, store_.version(), annotations, {}), {});
  }
  response.write(out);
  if (!is_blocked_ || !out.empty()) response.hold(agent_->held_bytes());
  if (has_checksum && !is_listing_) end();
  return out.size();
}

// False: on_drained() follows when there is room or memory for the rest.
bool ViewWatcher::fill(const ViewTable& table, std::string& out) {
  http::Response& response = out_.response;
  for (auto at = table.entries().upper_bound(cursor_);; cursor_ = (at++)->first) {
    const bool is_end = at == table.entries().end();
    if (response.backlog() + out.size() >= limits::kSendBufferBytesMax) return false;
    if (own_node_ && (is_end || own_node_->version() <= at->first))
      append_own_node(*std::exchange(own_node_, {}), out);
    if (is_end) return true;

    const auto& [version, entry] = *at;
    if (!needs(version, entry)) continue;
    if (!response.reserve(agent_->held_bytes() + out.size() + entry.view.size())) return false;
    const std::string_view type = entry.is_removed ? "DELETED" : is_listing_ ? "ADDED" : "MODIFIED";
    append_plain_event(out, type, entry.view, version);
  }
}

// The agent's digests describe it only until something was sent about an object.
bool ViewWatcher::needs(uint64_t version, const ViewTable::Entry& entry) {
  if (entry.is_removed) return version > listed_at_;
  const std::string_view key = entry.key;
  if (&kind_ == &api::kNode && key.substr(key.rfind('/') + 1) == node()) return false;
  return version > listed_at_ || !agent_->is_known(entry.digest);
}

void ViewWatcher::append_own_node(const api::Object& own, std::string& out) {
  if (own.version() <= cursor_ || agent_->is_known(own.name(), own.text(), own.version())) return;
  const std::string bare = api::without_managers(own.text());
  append_plain_event(out, is_listing_ ? "ADDED" : "MODIFIED", bare.empty() ? own.text() : bare,
                     own.version());
}

size_t ViewWatcher::fail_with(const Error& error) {
  out_.response.write(error_event(error));
  end();
  return 0;
}

void ViewWatcher::end() {
  out_.finish();
}

}  // namespace coracle::apiserver
