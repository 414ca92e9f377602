// SPDX-License-Identifier: GPL-2.0-or-later
// How reactors (controllers, scheduler, proxy, node) see the cluster: State to read, and Client to
// subscribe and to write. On a server both are served in process from the applied state; an
// agent serves them over one connection.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/object.h"
#include "base/callback.h"
#include "base/result.h"
#include "base/time.h"

namespace coracle::api {

struct Key {
  const Kind* kind = nullptr;
  std::string ns;
  std::string name;
  friend auto operator<=>(const Key&, const Key&) = default;
};

inline Key key_of(const Object& object) {
  return {&object.kind(), std::string(object.ns()), std::string(object.name())};
}

class Visitor {
 public:
  virtual bool visit(const ObjectRef& object) = 0;  // false: stop
  // The list has left out an object that cannot be read, so it does not prove an absence. The
  // argument is its storage key, or empty if it is unknown which objects are missing.
  virtual void on_unreadable(std::string_view) {}

 protected:
  ~Visitor() = default;
};

// A group of objects that refer to one thing in one way (relations.h).
enum class Related : uint64_t {};

class KeyVisitor {
 public:
  virtual bool visit(const Key& key) = 0;          // false: stop
  virtual void on_unreadable(std::string_view) {}  // as for a Visitor

 protected:
  ~KeyVisitor() = default;
};

// Applied state. References stay valid as long as they are held; the state moves on underneath.
class State {
 public:
  virtual ObjectRef get(const Kind& kind, std::string_view ns, std::string_view name) const = 0;
  // There is none: false, too, where one is that cannot be read. For those who delete because of
  // it.
  virtual bool lacks(const Kind& kind, std::string_view ns, std::string_view name) const {
    return !get(kind, ns, name);
  }
  // In key order. Empty ns: all namespaces.
  virtual void list(const Kind& kind, std::string_view ns, Visitor& visitor) const = 0;
  // Those of all namespaces whose storage key is greater than `after`, in the order of these keys.
  virtual void list_after(const Kind& kind, const std::string& after, Visitor& visitor) const;
  // It reads no object. `after` is a key that an earlier call has given, or null.
  virtual void list_related_keys(Related group, const Key* after, KeyVisitor& visitor) const;
  // False for a while after a start. list_related_keys() then first reads all that is stored.
  virtual bool is_indexed() const { return true; }
  virtual uint64_t objects_read() const { return 0; }  // so far, by anybody; 0: not counted
  virtual uint64_t version() const = 0;                // log index applied last

 protected:
  ~State() = default;
};

// False: an unreadable object was left out. A caller that deletes because of the list must wait.
template <class F>
bool for_each(const State& state, const Kind& kind, std::string_view ns, F&& f) {
  struct Each final : Visitor {
    explicit Each(F& g) : g_(g) {}
    bool visit(const ObjectRef& object) override {
      g_(object);
      return true;
    }
    void on_unreadable(std::string_view) override { is_complete = false; }
    F& g_;
    bool is_complete = true;
  };
  Each each(f);
  state.list(kind, ns, each);
  return each.is_complete;
}

enum class ChangeType : uint8_t { kAdded, kModified, kDeleted };

// One applied log entry. Deleted: `after` is the last state carrying the version of the deletion.
struct Change {
  ChangeType type = ChangeType::kAdded;
  uint64_t version = 0;
  ObjectRef before;  // null when added
  ObjectRef after;
};

// Called for every change, in version order, once each, after it is visible in State.
using ChangeCallback = Callback<const Change&>;

enum class CallVerb : uint8_t {
  kCreate,
  kUpdate,
  kJsonPatch,
  kMergePatch,
  kStrategicMergePatch,
  kDelete
};
enum class Propagation : uint8_t { kDefault, kBackground, kForeground, kOrphan };

// One write through the API's pipeline (admission, defaults, validation), as the client's own user.
struct Call {
  CallVerb verb = CallVerb::kCreate;
  Key key;  // name empty: generateName of the body
  Subresource subresource = Subresource::kNone;
  std::string body;                      // JSON: the object or the patch
  uint64_t expected_version = 0;         // > 0: 409 Conflict unless the stored object has it
  std::string expected_uid;              // likewise
  std::optional<int64_t> grace_seconds;  // kDelete
  Propagation propagation = Propagation::kDefault;
};

// Receives the object as stored; after a deletion, its last state.
using AnswerCallback = Callback<Result<ObjectRef>>;

class Client {
 public:
  virtual const State& state() const = 0;
  virtual Handle subscribe(ChangeCallback on_change) = 0;
  // Never answers from inside the call. A cancelled call may still take effect.
  virtual Handle submit(Call call, AnswerCallback done) = 0;
  // "address:port" at which this node reaches a server if it cannot reach the servers' own
  // addresses, and otherwise empty. When it changes, subscribers get the EndpointSlice
  // default/kubernetes again.
  virtual std::string_view forwarded_server() const { return {}; }

 protected:
  ~Client() = default;
};

// An Event that goes with a plan (core/v1 Event about one object).
struct Note {
  ObjectRef about;
  bool warning = false;
  std::string reason;
  std::string message;
  // Index of the call that it tells of: recorded when that one succeeded. Unset: when all have.
  std::optional<size_t> call = {};
};

// What a reactor wants done. Calls are submitted in order; if one fails the key is planned again
// after a back-off.
struct Plan {
  std::vector<Call> calls;
  std::vector<Note> notes;
  std::optional<Duration> again_after;  // look at the key again then, even if nothing changes
  // Recorded when a create or delete is refused, with the error's text behind its message.
  std::optional<Note> refused = {};
  // Calls go out 1, 2, 4, ... at a time, each round after the answers of the one before; a refusal
  // drops the rest, so that what can never succeed is not tried by the hundred.
  bool slow_start = false;

  bool empty() const { return calls.empty() && !again_after; }
  void add(Call call, Note note) {
    note.call = calls.size();
    calls.push_back(std::move(call));
    notes.push_back(std::move(note));
  }
};

}  // namespace coracle::api
