// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/event_recorder.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "base/bytes.h"
#include "base/log.h"
#include "budget/rate_limit.h"
#include "json/utf8.h"
#include "json/writer.h"

namespace coracle::api {
namespace {

constexpr size_t kRememberedMax = 1024;  // events; the ones used least recently are forgotten
constexpr size_t kObjectsMax = 4096;     // those that said least are forgotten
constexpr size_t kMessageMax = 1024;     // bytes
constexpr size_t kNameBaseMax = 253 - 17;
constexpr int64_t kBurst = 25;
constexpr Duration kRefill = minutes(5);  // one more event an object

struct Pending {  // what an event needs while a call is under way
  uint64_t token = 0;
  std::string ns;
  std::string object_name;
  std::string create;  // its JSON up to the fields that change
  bool stale = false;  // counted up since that call
};

// What was said about an object, once or more often. Between calls it owns no allocation: a
// thousand small ones would each keep a page of a burst's heap resident.
struct Remembered {
  size_t identity = 0;  // equal for equal events
  uint64_t used = 0;
  uint64_t suffix = 0;  // of the Event's name
  int64_t count = 0;
  Wall first;
  Wall last;
  bool stored = false;
  std::unique_ptr<Pending> pending;
};

std::string name_of(const Remembered& event) {
  std::string suffix;
  for (int shift = 56; shift >= 0; shift -= 8)
    suffix += static_cast<char>(event.suffix >> shift & 0xff);
  std::string_view base = std::string_view(event.pending->object_name).substr(0, kNameBaseMax);
  while (base.ends_with('.') || base.ends_with('-'))
    base.remove_suffix(1);
  return join({base, ".", hex(suffix)});
}

// What the events of an object cost: each takes it kRefill to make up for.
struct Debt {
  size_t object = 0;
  Mono until;
};

size_t mark_of(std::string_view text) {
  return std::hash<std::string_view>{}(text);
}

// Their order says nothing.
template <class T>
void forget(std::vector<T>& all, T& one) {
  if (&one != &all.back()) one = std::move(all.back());
  all.pop_back();
}

}  // namespace

class EventRecorder::State {
 public:
  State(Client& to, port::Clock& with, port::Random& from, EventSource named)
      : client(to),
        clock(with),
        random(from),
        source(std::move(named)) {}

  void record(const Object& about,
              std::string_view type,
              std::string_view reason,
              std::string_view message,
              std::string_view field_path) {
    message = json::utf8_prefix(message, kMessageMax);
    if (!allows(about, type)) return;
    const size_t identity = mark_of(join({about.uid(), "\n", about.ns(), "\n", about.name(), "\n",
                                          type, "\n", reason, "\n", field_path, "\n", message}));
    Remembered* event = find(identity);
    if (event == nullptr) event = make(identity);
    if (event == nullptr) return;
    event->used = ++turn_;
    event->count++;
    event->last = clock.wall();
    if (event->pending) {
      event->pending->stale = true;
      return;
    }
    event->pending = std::make_unique<Pending>();
    event->pending->ns = about.ns().empty() ? "default" : about.ns();
    event->pending->object_name = about.name();
    event->pending->create = describe(about, type, reason, message, field_path);
    send(*event);
  }

  void on_answer(uint64_t token, const Result<ObjectRef>& answer) {
    const auto event = std::ranges::find_if(remembered_, [&](const Remembered& each) {
      return each.pending && each.pending->token == token;
    });
    if (event == remembered_.end()) return;
    if (answer) {
      event->stored = true;
    } else if (event->stored && answer.error().code == Code::kNotFound) {
      // Expired since: say it again under a new name.
      event->stored = false;
      event->pending->stale = true;
      event->suffix = next_suffix();
    } else {
      LOG(kDebug, "api: event dropped", kv("event", name_of(*event)),
          kv("error", answer.error().message));
      forget(remembered_, *event);
      return;
    }
    if (event->pending->stale)
      send(*event);
    else
      event->pending.reset();
  }

  Client& client;
  port::Clock& clock;
  port::Random& random;
  EventSource source;
  Handle calls;

 private:
  bool allows(const Object& about, std::string_view type) {
    const Mono now = clock.now();
    if (now >= next_cleanup_) {
      std::erase_if(debts_, [&](const Debt& each) { return each.until <= now; });
      next_cleanup_ = now + seconds(1);
    }
    const size_t object = mark_of(join({about.uid(), type}));  // Normal events displace no warning.
    const auto position = [&] {
      return std::ranges::lower_bound(debts_, object, {}, &Debt::object);
    };
    auto debt = position();
    if (debt == debts_.end() || debt->object != object) {
      if (debts_.size() >= kObjectsMax && !make_room(join({about.ns(), "/", type}), now))
        return false;
      debt = debts_.insert(position(), {object, now});
    }
    if (debt->until - now > kRefill * (kBurst - 1)) return false;
    debt->until = std::max(debt->until, now) + kRefill;
    return true;
  }

  // A forgotten object escapes its own limit. Without these rates, very many objects that fail
  // again and again would fill the store with Events.
  bool make_room(std::string_view group, Mono now) {
    if (!further_in_group_.allows(group, now) || !further_in_all_.allows({}, now)) return false;
    further_in_group_.spend(group, now);
    further_in_all_.spend({}, now);
    debts_.erase(std::ranges::min_element(debts_, {}, &Debt::until));
    return true;
  }

  Remembered* find(size_t identity) {
    for (Remembered& each : remembered_) {
      if (each.identity == identity) return &each;
    }
    return nullptr;
  }

  // Null if every remembered event waits for an answer: then there is more to say than the server
  // takes.
  Remembered* make(size_t identity) {
    if (remembered_.size() >= kRememberedMax) {
      Remembered* oldest = nullptr;
      for (Remembered& each : remembered_) {
        if (!each.pending && (oldest == nullptr || each.used < oldest->used)) oldest = &each;
      }
      if (oldest == nullptr) return nullptr;
      forget(remembered_, *oldest);
    }
    Remembered event;
    event.identity = identity;
    event.suffix = next_suffix();
    event.first = clock.wall();
    remembered_.push_back(std::move(event));
    return &remembered_.back();
  }

  // Names sort as events happened, as client-go's do: lists and `kubectl describe` rely on it. The
  // lowest bits tell recorders apart that speak of one object at one moment.
  uint64_t next_suffix() {
    constexpr uint64_t kLowBits = 0x3ff;
    const auto now = static_cast<uint64_t>(std::max(clock.wall().ns, int64_t{0}));
    stamp_ = std::max(stamp_ + kLowBits + 1, now) & ~kLowBits;
    return stamp_ | (random.next() & kLowBits);
  }

  // The members that stay as they are, without the closing brace.
  std::string describe(const Object& about,
                       std::string_view type,
                       std::string_view reason,
                       std::string_view message,
                       std::string_view field_path) const {
    std::string text;
    json::Writer out(text);
    out.begin_object();
    out.key("involvedObject");
    out.begin_object();
    out.member("kind", about.kind().name);
    if (!about.ns().empty()) out.member("namespace", about.ns());
    out.member("name", about.name());
    out.member("uid", about.uid());
    out.member("apiVersion", group_version(about.kind()));
    out.member("resourceVersion", std::to_string(about.version()));
    if (!field_path.empty()) out.member("fieldPath", field_path);
    out.end_object();
    out.member("type", type);
    out.member("reason", reason);
    out.member("message", message);
    out.key("source");
    out.begin_object();
    out.member("component", source.component);
    if (!source.host.empty()) out.member("host", source.host);
    out.end_object();
    out.member("reportingComponent", source.component);
    out.member("reportingInstance", source.host);
    return text;
  }

  std::string creation(const Remembered& event) const {
    std::string text = event.pending->create;
    text += R"(,"kind":"Event","apiVersion":"v1","metadata":)";
    json::Writer metadata(text);
    metadata.begin_object();
    metadata.member("name", name_of(event));
    metadata.member("namespace", event.pending->ns);
    metadata.end_object();
    text += join({R"(,"firstTimestamp":")", rfc3339(event.first), R"(","lastTimestamp":")",
                  rfc3339(event.last), R"(","count":)", std::to_string(event.count), "}"});
    return text;
  }

  void send(Remembered& event) {
    event.pending->stale = false;
    event.pending->token = ++tokens_;
    Call call;
    call.key = {&kEvent, event.pending->ns, name_of(event)};
    if (event.stored) {
      call.verb = CallVerb::kMergePatch;
      call.body = join({R"({"count":)", std::to_string(event.count), R"(,"lastTimestamp":")",
                        rfc3339(event.last), "\"}"});
    } else {
      call.verb = CallVerb::kCreate;
      call.body = creation(event);
    }
    calls += client.submit(std::move(call),
                           [this, token = event.pending->token](const Result<ObjectRef>& answer) {
                             on_answer(token, answer);
                           });
  }

  std::vector<Remembered> remembered_;
  std::vector<Debt> debts_;  // sorted by object
  Mono next_cleanup_;
  budget::RateLimit further_in_group_{{.burst = 100, .refill_time = seconds(20)}};
  budget::RateLimit further_in_all_{{.burst = 500, .refill_time = seconds(25)}};
  uint64_t turn_ = 0;
  uint64_t tokens_ = 0;
  uint64_t stamp_ = 0;  // of the youngest name
};

EventRecorder::EventRecorder(Client& client,
                             port::Clock& clock,
                             port::Random& random,
                             EventSource source)
    : state_(std::make_unique<State>(client, clock, random, std::move(source))) {}

EventRecorder::~EventRecorder() = default;

void EventRecorder::normal(const Object& about,
                           std::string_view reason,
                           std::string_view message,
                           std::string_view field_path) {
  state_->record(about, "Normal", reason, message, field_path);
}

void EventRecorder::warning(const Object& about,
                            std::string_view reason,
                            std::string_view message,
                            std::string_view field_path) {
  state_->record(about, "Warning", reason, message, field_path);
}

}  // namespace coracle::api
