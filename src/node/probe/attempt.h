// SPDX-License-Identifier: GPL-2.0-or-later
// One attempt at what a probe or a lifecycle hook asks for: a connection, an HTTP or HTTPS request,
// a gRPC health check, a command in the container (upstream pkg/probe, pkg/kubelet/lifecycle).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/callback.h"
#include "base/result.h"
#include "budget/pool.h"
#include "json/tree.h"
#include "port/clock.h"
#include "port/net.h"
#include "port/random.h"
#include "port/sandbox.h"

namespace coracle::node {

enum class Way : uint8_t { kConnect, kHttp, kHttps, kGrpc, kCommand };

// What is to be done, read once from a probe or a handler.
struct Deed {
  Way way = Way::kConnect;
  port::Endpoint endpoint;
  std::string url;  // of HTTP and HTTPS, for messages
  std::string path;
  std::vector<std::pair<std::string, std::string>> headers;  // names as they were given
  std::string service;                                       // of gRPC
  std::string command;  // a JSON list: a vector of short strings would take eight times its size
  bool any_status = false;  // of HTTP: an answer is enough, as upstream has it for hooks
};

// `container` resolves named ports. `ip`: the pod's, unless the action names a host.
Deed read_deed(json::Node action, json::Node container, std::string_view ip);

class CommandRunner {
 public:
  virtual Result<std::unique_ptr<port::Command>> run_in(size_t container,
                                                        const std::vector<std::string>& words,
                                                        Duration timeout,
                                                        port::CommandEvents& events) = 0;

 protected:
  ~CommandRunner() = default;
};

struct AttemptPlace {
  port::Network& network;
  port::Clock& clock;
  port::Random& random;
  CommandRunner& runner;
  size_t container = 0;
  budget::Pool* memory = nullptr;  // for an HTTP answer
  budget::Owner owner = {};
  budget::Pool* probe_commands = nullptr;  // null: any number may run at once
  budget::Pool* hook_commands = nullptr;   // likewise
};

// Destroying it gives up.
class Attempt {
 public:
  // May destroy the attempt. `why` with a success is a warning.
  using Done = Callback<bool, std::string_view>;
  virtual ~Attempt() = default;
};

std::unique_ptr<Attempt> begin_attempt(const AttemptPlace& place,
                                       const Deed& deed,
                                       Duration timeout,
                                       Attempt::Done done);

// As Go tells of a connection that did not come about.
std::string dial_error(const Deed& deed, std::string_view why);

// What begin_attempt() chooses from.
std::unique_ptr<Attempt> connect_attempt(const AttemptPlace& place,
                                         const Deed& deed,
                                         Duration timeout,
                                         Attempt::Done done);
std::unique_ptr<Attempt> http_attempt(const AttemptPlace& place,
                                      const Deed& deed,
                                      Duration timeout,
                                      Attempt::Done done);
std::unique_ptr<Attempt> grpc_attempt(const AttemptPlace& place,
                                      const Deed& deed,
                                      Duration timeout,
                                      Attempt::Done done);
std::unique_ptr<Attempt> command_attempt(const AttemptPlace& place,
                                         const Deed& deed,
                                         Duration timeout,
                                         Attempt::Done done);

}  // namespace coracle::node
