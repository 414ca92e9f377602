// SPDX-License-Identifier: GPL-2.0-or-later
// Looks up host names with the system's resolver. Each name has a queue of its own, so a lookup
// that waits for a dead name server delays no other.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/list.h"
#include "base/result.h"
#include "port/jobs.h"

namespace coracle::port_linux {

// Numeric addresses of both families, in the order in which they should be tried.
using Addresses = std::vector<std::string>;
Result<Addresses> look_up(const std::string& name);  // It blocks.

class Resolver {
 public:
  // Destroying it withdraws the question.
  class Asker : public Link<Asker> {
   public:
    virtual void on_resolved(const Result<Addresses>& addresses) = 0;

   protected:
    ~Asker() = default;
  };

  explicit Resolver(port::JobQueues& queues) : queues_(queues) {}

  // The asker is called later, unless this fails. Those that ask for one name share a lookup.
  Result<> resolve(const std::string& name, Asker& asker);

 private:
  struct Lookup {
    std::unique_ptr<port::JobQueue> queue;
    port::JobHandle job;
    List<Asker> askers;
  };
  void on_done(const std::string& name, const Result<Addresses>& addresses);

  port::JobQueues& queues_;
  std::map<std::string, Lookup> lookups_;
};

}  // namespace coracle::port_linux
