// SPDX-License-Identifier: GPL-2.0-or-later
// Asks the name servers of the node (/etc/resolv.conf) on behalf of others, each question from a
// socket and port of its own. The next server is asked while earlier ones may still answer. A
// server that does not answer is left alone for a while, so that a node without a network says so
// at once; not one that is silent about some names only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/callback.h"
#include "budget/budget.h"
#include "network/node/dns/dns_message.h"
#include "port/clock.h"
#include "port/datagrams.h"
#include "port/disk.h"
#include "port/jobs.h"
#include "port/net.h"
#include "port/random.h"

namespace coracle::proxy {

struct DnsPorts {
  port::Clock& clock;
  port::Disk& disk;
  port::Random& random;
  port::Network& network;
  port::DatagramNetwork& datagrams;
  budget::Budget& budget;
  port::JobQueues& queues;
};

// Gets the token and the message, which is empty if no server has answered. Never called by ask().
using DnsAnswerCallback = Callback<uint64_t, std::string_view>;

class DnsForwarder final : port::Alarm {
 public:
  // `own`: addresses that would lead back to ourselves.
  DnsForwarder(const DnsPorts& ports,
               std::string resolv_conf,
               std::vector<std::string> own,
               DnsAnswerCallback on_answer);
  // Of a stub domain.
  DnsForwarder(const DnsPorts& ports,
               const std::vector<port::Endpoint>& servers,
               DnsAnswerCallback on_answer);
  ~DnsForwarder();
  DnsForwarder(const DnsForwarder&) = delete;
  DnsForwarder& operator=(const DnsForwarder&) = delete;

  // An answer that is still good, made out to this query.
  std::optional<std::string> remembered(const DnsQuery& query, size_t bytes_max) const;
  // False: nobody can be asked now. `stream`: over TCP, for answers of any length.
  bool ask(uint64_t token, const DnsQuery& query, bool stream);
  // Of the file, as last read for a question; in wire form.
  const std::vector<std::string>& search_domains() const { return search_domains_; }

 private:
  class Attempt;
  class Flight;
  struct Upstream {
    port::Endpoint at;
    bool silent = false;  // to its last probe: asked only if all are
    Mono resumes;         // not asked before
  };
  struct Entry {
    std::string key;
    std::string message;
    Mono stored;
    Mono ends;
  };

  void on_alarm(port::Timer& timer) override;
  void read_servers();
  void use_servers(std::string_view text);
  void report_file_problem(const std::string& problem);
  bool try_next(Flight& flight);
  void go_on(Flight& flight);
  void failed(Flight& flight, size_t server);
  void leave_alone(size_t server);
  void probe(size_t server);
  void landed(Flight& flight, size_t server, std::string_view message);
  void finish(Flight& flight, std::string_view message);
  void remember(const DnsQuery& query, std::string_view message);
  void arm();

  DnsPorts ports_;
  std::string resolv_conf_;   // empty: the servers are fixed
  std::string file_problem_;  // as last logged
  std::vector<std::string> own_;
  std::vector<std::string> search_domains_;
  DnsAnswerCallback on_answer_;
  std::vector<Upstream> servers_;
  std::optional<Mono> servers_read_;
  std::vector<std::unique_ptr<Flight>> flights_;
  std::vector<Entry> entries_;  // a place for each hash of a key; made when first needed
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<port::JobQueue> queue_;  // The file may be on any disk.
  port::JobHandle reading_;
};

// The servers of a resolv.conf, as libc reads it: three at most.
std::vector<std::string> name_servers_in(std::string_view text);

}  // namespace coracle::proxy
