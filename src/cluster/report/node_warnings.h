// SPDX-License-Identifier: GPL-2.0-or-later
// Warning Events about a Node that must not get lost while no server can be reached.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "api/client.h"
#include "api/writer.h"
#include "config/config.h"
#include "port/clock.h"

namespace coracle::cluster {

// A message for an Event or a condition: at most 1 KiB, and valid UTF-8 whatever it quotes.
std::string report_text(std::string_view message);

// Sends them one after another, and repeats each until it is stored. The Node need not exist.
class NodeWarnings final {
 public:
  NodeWarnings(api::Client& client, port::Clock& clock) : client_(client), clock_(clock) {}
  NodeWarnings(const NodeWarnings&) = delete;
  NodeWarnings& operator=(const NodeWarnings&) = delete;

  // Dropped if too many wait.
  void add(std::string_view node, std::string_view reason, std::string_view message);

 private:
  void send_first();
  void on_answer(Result<api::ObjectRef> answer);

  api::Client& client_;
  port::Clock& clock_;
  std::deque<api::Call> waiting_;  // the first one is under way
  int64_t serial_ = 0;             // in the name of the latest
  api::Writer writer_{
      client_, clock_, {{milliseconds(500), minutes(1)}}, {this, &NodeWarnings::send_first}};
};

// One Event for each key that the daemon ignores. Null if there is none.
std::unique_ptr<NodeWarnings> warn_about_skipped_keys(api::Client& client,
                                                      port::Clock& clock,
                                                      const Config& config);

}  // namespace coracle::cluster
