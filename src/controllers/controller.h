// SPDX-License-Identifier: GPL-2.0-or-later
// A controller is one file and one row: which changes wake which keys, and a pure function from
// state to plan. The runner (runner.h) is the only loop: it dedups keys, runs a key again only
// after its plan is applied (so a plan sees its own writes and needs no expectations), and backs
// off after failures.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "api/pod/relocation.h"
#include "base/result.h"
#include "base/time.h"
#include "controllers/news.h"
#include "network/api/listeners.h"
#include "pki/certificate.h"
#include "port/random.h"

namespace coracle::api {
class AddressPool;
}

namespace coracle {
class TimeZones;
}

namespace coracle::controllers {

// A stored object that is damaged is not gone. A plan that depends on it looks again after this.
inline constexpr Duration kRetryUnreadable = minutes(1);

class PlanMemory;
class QuotaSums;
class ReadAhead;

// How long ago the runner saw an object change. Measured with the monotonic clock: what wall clocks
// say on other nodes does not count (ARCHITECTURE D10).
class Ages {
 public:
  virtual Duration since_change(const api::Object& object) const = 0;
  // How long this leader has been at it.
  virtual Duration since_start() const { return {}; }
  // How long a node of this name is known to be absent.
  virtual Duration since_gone(std::string_view) const { return {}; }
  // How long a node has had a NoExecute taint with this key.
  virtual Duration since_taint(std::string_view, std::string_view) const { return {}; }
  // How long ago something of an object became so. The member is where whoever saw it put
  // down the time. That was told by a wall clock, which may be years off: it only counts for what
  // this leader did not see happen.
  virtual Duration since(const api::Object&, json::Node) const { return {}; }

 protected:
  ~Ages() = default;
};

// Why the last plan of this key was not carried out: the first call that the API refused for a
// reason other than that the state had moved on.
struct Refusal {
  api::CallVerb verb = api::CallVerb::kCreate;
  std::string message;
};

// What the containers of a pod used lately.
struct PodUsage {
  struct Container {
    std::string name;
    int64_t cpu_millis = 0;
    int64_t memory_bytes = 0;
  };
  Wall at;
  Duration window;  // over which cpu was counted
  std::vector<Container> containers;
};

class Metrics {
 public:
  virtual const PodUsage* of(std::string_view ns, std::string_view pod) = 0;  // null: unknown

 protected:
  ~Metrics() = default;
};

// What is kept of an object between plans. A new leader starts without.
struct Memory {
  struct Entry {
    Mono at;
    int64_t replicas = 0;
  };
  // Of an autoscaler, within its windows.
  std::vector<Entry> recommendations;
  std::vector<Entry> ups;  // replicas added
  std::vector<Entry> downs;

  struct Failures {  // of the pods of a set on one node or by one name, in a row
    Mono last;
    int64_t times = 0;
    int64_t generation = 0;  // of the set
  };
  std::map<std::string, Failures, std::less<>> failures;

  std::string hints;   // what was last told of a Service's hints by topology
  std::string doomed;  // uids of the pods that a Node's taints will evict, one after the other
  std::optional<api::Key> last_key;  // of a pass over the Pods of a Node, or the claims of a class
  std::string last_node;             // of a sweep over Nodes, or that a zone has given up
  Mono last_node_at;
  std::string resume_after;  // the storage key up to which a namespace has been emptied
  Mono next_pass;            // over all Nodes, for the UpdatePlans
};

// The one thing that plans write to: it is not worth a write to flash every few seconds.
class Memories {
 public:
  virtual Memory& of(const api::Key& key) = 0;

 protected:
  ~Memories() = default;
};

// Signs with the authority of the cluster, whose key no plan ever sees.
class Signer {
 public:
  // The certificate, PEM. `public_key` is a SubjectPublicKeyInfo.
  virtual Result<std::string> sign(const pki::CertificateOptions& options,
                                   std::string_view public_key) = 0;

 protected:
  ~Signer() = default;
};

// All that a plan may look at.
struct Now {
  const api::State& state;
  Wall wall;
  const Ages& ages;
  const Census& census;
  std::string_view ca_pem;           // the cluster's certificate authority
  const Refusal* refusal = nullptr;  // null: the last plan went through
  std::string_view pod_cidr = {};    // of the cluster; each node gets a part
  const TimeZones* zones = nullptr;  // null: none but UTC
  Mono mono = {};                    // for windows: wall clocks jump
  Metrics* metrics = nullptr;        // null: nobody measures
  Memories* memories = nullptr;
  Signer* signer = nullptr;                // null: nobody signs
  bool balances = true;                    // Services of type LoadBalancer get the nodes' addresses
  Wall cluster_time = wall;                // for credentials
  const api::AddressPool* pool = nullptr;  // null: there is no load-balancer-pool
  ReadAhead* read_ahead = nullptr;         // null: the plan reads its Pods itself
  PlanMemory* memory = nullptr;            // null: no limit
  port::Random* random = nullptr;          // only for secrets
  api::Relocation* scheduler = nullptr;    // null: there is none to ask
  api::ListenerPorts listeners = {};
  QuotaSums* quotas = nullptr;  // null: none is kept between plans
};

struct KeyGroup {
  api::Related members{};
  const api::Kind* kind = nullptr;  // only those of this kind; null: all
  bool includes(const api::Key& key) const { return kind == nullptr || key.kind == kind; }
  friend auto operator<=>(const KeyGroup&, const KeyGroup&) = default;
};

// What a change wakes.
struct Keys : std::set<api::Key> {
  // A large group is only noted, and the runner reads its keys as it comes to them.
  void insert_group(const api::State& state, api::Related members, const api::Kind* kind = nullptr);
  std::vector<KeyGroup> large_groups;
};

// Adds the keys that a change of `kind` (null: of any kind) wakes. `state` already shows the
// change.
struct Watch {
  const api::Kind* kind = nullptr;
  void (*wake)(const News& change, const api::State& state, Keys& keys) = nullptr;
};

struct Controller {
  std::string_view name;  // "replicaset-controller": source of its events, user agent of its writes
  std::span<const Watch> watches;
  // Pure: objects in, calls out. An error means "try again later".
  Result<api::Plan> (*plan)(const Now& now, const api::Key& key) = nullptr;
  // Keys to look at when the runner starts on a new leader; null: every object of every watched
  // kind wakes its keys.
  void (*first_keys)(const api::State& state, Keys& keys) = nullptr;
  // Names the Pods that the plan will read, so that the runner can read many of them in slices.
  void (*read_ahead)(const Now& now, const api::Key& key, ReadAhead& pods) = nullptr;
  // It makes calls for all nodes at once, so in a large cluster they are spread over time.
  bool is_rate_limited = false;
  // What can be done for a key whose objects exceed the memory of a plan; null: nothing.
  api::Plan (*reduce)(const Now& now, const api::Key& key) = nullptr;
};

// --- Wake functions that several controllers use.
void wake_itself(const News& change, const api::State& state, Keys& keys);
// The controlling owner (ownerReferences with controller: true) if it is of this kind, before and
// after the change.
void wake_controller_of(const api::Kind& owners, const News& change, Keys& keys);
template <const api::Kind& kOwners>
void wake_controller(const News& change, const api::State&, Keys& keys) {
  wake_controller_of(kOwners, change, keys);
}
// Those of `kind` whose spec.selector matches the object.
void wake_selectors_of(const api::Kind& kind,
                       const api::Object& object,
                       const api::State& state,
                       Keys& keys);
// An object that belongs to nobody may be wanted by any `owners` whose spec.selector matches it.
void wake_adopters_of(const api::Kind& owners,
                      const News& change,
                      const api::State& state,
                      Keys& keys);
template <const api::Kind& kOwners>
void wake_adopters(const News& change, const api::State& state, Keys& keys) {
  wake_adopters_of(kOwners, change, state, keys);
}

}  // namespace coracle::controllers
