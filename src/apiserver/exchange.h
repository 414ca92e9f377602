// SPDX-License-Identifier: GPL-2.0-or-later
// Exchange: one request on its way through the pipeline and the one who waits for its answer (an
// HTTP response or an in-process caller). After reply(), fail() or close() it is gone: return at
// once and touch nothing of it.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/pod/pod_logs.h"
#include "apiserver/consistency.h"
#include "apiserver/request.h"
#include "base/result.h"
#include "budget/budget.h"
#include "http/server.h"
#include "port/clock.h"
#include "port/random.h"
#include "store/store.h"

namespace coracle::api {
class PodStreams;
class Usages;
}  // namespace coracle::api

namespace coracle::streams {
class Agents;
class CommandRunner;
class DetachedSessions;
}  // namespace coracle::streams

namespace coracle::apiserver {

class AdmissionPolicies;
class Aggregation;
class Authenticator;
class Authorizer;
class Charges;
class CustomResources;
class Meter;
class NodeRanges;
class Outbound;
class Pages;
class MemoryShortage;
class Pipeline;
class Quotas;
class ResidentObjects;
class ServiceAddresses;
class Tokens;
class WatchResponse;
class Watches;
class Webhooks;
struct ServerOptions;

// What the stages work with; owned by ApiServer, wired in its constructor.
struct Parts {
  port::Clock& clock;
  port::Random& random;
  budget::Budget& budget;
  store::Store& store;
  api::PodLogs* logs;
  const ServerOptions& options;
  Tokens& tokens;
  Authenticator& authenticator;
  Authorizer& authorizer;
  ServiceAddresses& addresses;
  Watches& watches;
  Pages& pages;
  Pipeline& pipeline;
  Quotas& quotas;
  AdmissionPolicies& policies;
  Outbound& outbound;
  Webhooks& webhooks;
  Aggregation& aggregation;
  Meter& meter;
  const CustomResources& custom_resources;
  streams::DetachedSessions& detached;
  ResidentObjects& resident;
  NodeRanges& node_ranges;
  const MemoryShortage& shortage;
  api::PodStreams* streams = nullptr;  // of this node
  streams::Agents* agents = nullptr;   // of the others
  api::Usages* usages = nullptr;       // what nodes use
  port::Disk* disk = nullptr;          // that may have a database of time zones
  streams::CommandRunner* commands = nullptr;
};

struct Reply {
  int code = 200;
  api::ObjectRef object;  // shaped by the Accept header; or, if null,
  std::string text;       // a finished body
  std::string_view content_type = "application/json";
  std::vector<http::Header> headers = {};
  api::ObjectRef in_process = {};  // what an in-process caller gets where `text` answers HTTP
};

// An answer that takes more than one turn: a long list, a watch, a log.
class Stream {
 public:
  virtual ~Stream() = default;
  virtual void on_drained() = 0;
};

// What a stage waits for, beside the store: others that are asked about the request. Destroying it
// is giving up.
class Pending {
 public:
  virtual ~Pending() = default;
};

enum class Next : uint8_t { kGoOn, kDone };  // kDone: answered, streaming or waiting

class Exchange {
 public:
  explicit Exchange(Pipeline& pipeline);
  virtual ~Exchange() = default;
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  virtual void reply(Reply reply) = 0;
  virtual void fail(const Error& error, std::string_view continue_token = {}) = 0;
  virtual http::Response* response() { return nullptr; }  // null in process
  virtual void close() = 0;                               // after the stream's last byte
  virtual void lasts() {}  // followed logs do not count as reads in flight
  // Unless it fails, this exchange is gone and the caller must give the result a stream.
  virtual Result<WatchResponse*> become_watch() {
    return coracle::fail(Code::kInternal, "only HTTP clients can watch");
  }
  // What the request takes of the budget; null in process.
  virtual Charges* charges() { return nullptr; }

  Request request;
  std::unique_ptr<Stream> stream;
  std::unique_ptr<Pending> pending;  // Pipeline::go_on() ends it
  size_t stage = 0;                  // of the pipeline

  Consistency consistency;

  // Whether what is stored here is as new as anything acknowledged before. False: the pipeline goes
  // on when it is.
  bool confirm(store::Store& store, const store::ReadOptions& options);
  void propose(store::Store& store, store::Proposal proposal);
  bool has_proposal() const { return proposal_.is_pending(); }

 private:
  Pipeline& pipeline_;
  Handle confirmation_;
  Handle proposal_;
};

}  // namespace coracle::apiserver
