// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/calls.h"

#include <algorithm>

#include "api/network/agent_link.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "client/answer.h"
#include "client/paths.h"
#include "json/writer.h"

namespace coracle::client {

namespace {

constexpr size_t kCallsMax = 256;            // waiting or under way; more get 429
constexpr Duration kPatience = seconds(10);  // for a connection
constexpr Duration kOfflineToken = seconds(75);
constexpr Duration kTokenPatience = seconds(2);
constexpr Duration kAnswerMax = seconds(30);  // for an answer
// The node must reach another server well within its 40 s, also if this one never answers.
constexpr Duration kLeaseAnswerMax = seconds(8);

std::string_view method_of(api::CallVerb verb) {
  switch (verb) {
    case api::CallVerb::kCreate:
      return "POST";
    case api::CallVerb::kUpdate:
      return "PUT";
    case api::CallVerb::kDelete:
      return "DELETE";
    case api::CallVerb::kJsonPatch:
    case api::CallVerb::kMergePatch:
    case api::CallVerb::kStrategicMergePatch:
      break;
  }
  return "PATCH";
}

std::string_view type_of(api::CallVerb verb) {
  if (verb == api::CallVerb::kJsonPatch) return "application/json-patch+json";
  if (verb == api::CallVerb::kMergePatch) return "application/merge-patch+json";
  if (verb == api::CallVerb::kStrategicMergePatch) return "application/strategic-merge-patch+json";
  return "application/json";
}

std::string delete_body(const api::Call& call) {
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("kind", "DeleteOptions");
  out.member("apiVersion", "v1");
  if (call.grace_seconds) out.member("gracePeriodSeconds", *call.grace_seconds);
  constexpr std::string_view kNames[] = {"", "Background", "Foreground", "Orphan"};
  if (call.propagation != api::Propagation::kDefault)
    out.member("propagationPolicy", kNames[static_cast<size_t>(call.propagation)]);
  if (!call.expected_uid.empty() || call.expected_version > 0) {
    out.key("preconditions");
    out.begin_object();
    if (!call.expected_uid.empty()) out.member("uid", std::string_view(call.expected_uid));
    if (call.expected_version > 0)
      out.member("resourceVersion", std::string_view(std::to_string(call.expected_version)));
    out.end_object();
  }
  out.end_object();
  return text;
}

// What the object must be goes into the object or patch itself, where every server looks for it.
Result<std::string> body_of(const api::Call& call) {
  if (call.verb == api::CallVerb::kDelete) return delete_body(call);
  if (call.expected_version == 0 && call.expected_uid.empty()) return call.body;
  json::Tree tree;
  const json::Node root = TRY(tree.parse(call.body));
  const std::string version = std::to_string(call.expected_version);
  if (call.verb == api::CallVerb::kJsonPatch) {
    json::Tree test_tree;
    const auto test = [&](std::string_view path, std::string_view value) {
      const json::Node row = test_tree.make_object();
      row.set("op", "test");
      row.set("path", path);
      row.set("value", value);
      root.insert(0, row);
    };
    if (call.expected_version > 0) test("/metadata/resourceVersion", version);
    if (!call.expected_uid.empty()) test("/metadata/uid", call.expected_uid);
    return json::write(root);
  }
  const json::Node metadata = root.object("metadata");
  if (call.expected_version > 0) metadata.set("resourceVersion", std::string_view(version));
  if (!call.expected_uid.empty()) metadata.set("uid", std::string_view(call.expected_uid));
  return json::write(root);
}

// The periodic report of node::Registration, whose result the watch brings anyway.
bool only_refreshes_times(const api::Call& call) {
  return call.key.kind == &api::kNode && call.subresource == api::Subresource::kStatus &&
         call.verb == api::CallVerb::kStrategicMergePatch;
}

Result<http::Request> request_of(const api::Call& call) {
  http::Request request;
  request.method = std::string(method_of(call.verb));
  api::Key key = call.key;
  // Subresources are created below the object's name; objects below their collection.
  if (call.verb == api::CallVerb::kCreate && call.subresource == api::Subresource::kNone)
    key.name.clear();
  request.path = object_path(key, call.subresource);
  request.query = call.verb == api::CallVerb::kDelete ? "" : "fieldValidation=Ignore";
  request.headers = {{"accept", "application/json"},
                     {"content-type", std::string(type_of(call.verb))}};
  if (only_refreshes_times(call))
    request.headers.push_back({"prefer", std::string(api::kMinimalAnswer)});
  request.body = TRY(body_of(call));
  return request;
}

bool is_heartbeat(const api::Call& call) {
  return call.key.kind == &api::kLease && call.verb == api::CallVerb::kMergePatch &&
         call.body == api::heartbeat_patch(call.key.name);
}

http::Request short_heartbeat() {
  http::Request request;
  request.method = "POST";
  request.path = api::kHeartbeatPath;
  return request;
}

}  // namespace

class Calls::Running final : public http::ClientEvents {
 public:
  Running(Calls& calls, api::Call given, api::AnswerCallback on_answer)
      : call(std::move(given)),
        done(std::move(on_answer)),
        calls_(calls) {}

  void on_head(int status, const std::vector<http::Header>&) override { status_ = status; }
  void on_body(std::string_view bytes) override {
    if (body_.size() + bytes.size() <= limits::kBodyBytesMax) body_ += bytes;
  }
  void on_end() override { calls_.answered(*this, status_, std::exchange(body_, {})); }
  void on_failed(std::string_view why) override {
    calls_.ended(*this, fail(Code::kTimeout,
                             join({"no response received, so the outcome is unknown: ", why})));
  }

  const api::Call call;
  api::AnswerCallback done;
  Handle request;
  Mono until;
  bool sent = false;

 private:
  Calls& calls_;
  int status_ = 0;
  std::string body_;
};

Calls::Calls(port::Clock& clock, Witness& witness)
    : clock_(clock),
      witness_(witness),
      timer_(clock.timer(*this)) {}

Calls::~Calls() = default;

Handle Calls::submit(api::Call call, api::AnswerCallback done) {
  Handle handle = done.handle();
  drop_cancelled();
  if (running_.size() >= kCallsMax) {
    answers_.add(std::move(done), fail(Code::kTooManyRequests, "too many pending API requests"));
    return handle;
  }
  running_.push_back(std::make_unique<Running>(*this, std::move(call), std::move(done)));
  const bool for_token = running_.back()->call.subresource == api::Subresource::kToken;
  running_.back()->until = clock_.now() + (for_token ? kTokenPatience : kPatience);
  if (channel_ != nullptr) begin(*running_.back());
  set_timer();
  return handle;
}

void Calls::drop_cancelled() {
  std::erase_if(running_, [](const auto& each) { return !each->done.is_pending(); });
}

// Ending a call can change the list, so that loops search it anew each time.
Calls::Running* Calls::find(const auto& matches) const {
  const auto found =
      std::ranges::find_if(running_, [&](const auto& each) { return matches(*each); });
  return found == running_.end() ? nullptr : found->get();
}

// A Pod must not wait for a token that nobody could check anyway: until a server can be reached it
// has one that is worth nothing, and asks again every minute.
Result<api::ObjectRef> Calls::answer_offline(const Running& running) const {
  if (running.call.subresource != api::Subresource::kToken)
    return fail(Code::kUnavailable, "no server is reachable");
  json::Tree tree;
  const json::Node answer = tree.make_object();
  answer.object("metadata").set("name", std::string_view(running.call.key.name));
  answer.object("metadata").set("namespace", std::string_view(running.call.key.ns));
  answer.object("status").set("token", "offline");
  answer.object("status").set("expirationTimestamp",
                              std::string_view(rfc3339(clock_.trusted() + kOfflineToken)));
  return api::seal(*running.call.key.kind, answer, 0);
}

void Calls::begin(Running& running) {
  Result<http::Request> request =
      is_heartbeat(running.call) ? short_heartbeat() : request_of(running.call);
  if (!request) return ended(running, std::move(request).error());
  running.sent = true;
  running.until =
      clock_.now() + (running.call.key.kind == &api::kLease ? kLeaseAnswerMax : kAnswerMax);
  running.request = channel_->send(std::move(*request), running);
}

void Calls::answered(Running& running, int status, std::string_view body) {
  ended(running, read_answer(*running.call.key.kind, status, body));
}

void Calls::ended(Running& running, Result<api::ObjectRef> result) {
  const auto found =
      std::ranges::find_if(running_, [&](const auto& each) { return each.get() == &running; });
  ASSERT(found != running_.end());
  over_.push_back(std::move(*found));  // first, because the witness may submit another call
  running_.erase(found);
  if (running.sent && running.call.key.kind == &api::kLease)
    witness_.on_sign_of_life(result || (result.error().code != Code::kUnavailable &&
                                        result.error().code != Code::kTimeout));
  if (!result && result.error().code == Code::kUnauthorized) witness_.on_unauthorized();
  // A deletion tells the last state; whether the object is gone, the watch knows.
  if (running.call.verb != api::CallVerb::kDelete) {
    if (result && *result) witness_.on_stored(*result);
    if (!result && result.error().code == Code::kNotFound &&
        running.call.verb != api::CallVerb::kCreate)
      witness_.on_absent(running.call.key);
  }
  answers_.add(std::move(running.done), std::move(result));
  clock_.at_turn_end(*this);
}

void Calls::on_turn_end() {
  over_.clear();
}

void Calls::link_up(http::Channel& channel) {
  channel_ = &channel;
  drop_cancelled();
  while (Running* const each = find([](const Running& call) { return !call.sent; }))
    begin(*each);
}

void Calls::link_down() {
  channel_ = nullptr;
}

void Calls::set_timer() {
  if (running_.empty()) return;
  Mono first = running_.front()->until;  // a later call may be the less patient one
  for (const auto& each : running_)
    first = std::min(first, each->until);
  timer_->arm(first);
}

void Calls::on_alarm(port::Timer&) {
  drop_cancelled();
  const Mono now = clock_.now();
  while (Running* const each = find([now](const Running& call) { return call.until <= now; })) {
    each->request.cancel();
    ended(*each, each->sent ? fail(Code::kTimeout, "request timed out") : answer_offline(*each));
  }
  set_timer();
}

}  // namespace coracle::client
