// SPDX-License-Identifier: GPL-2.0-or-later
// coracle_herd TOKEN FIRST COUNT SERVER...: joins COUNT simulated agents, named from herd-FIRST on.
// With HERD_ADDRESSES=CIDR, a network that is local to this host, each has an address of its own.
//
// It prints "complete" when all have registered, and "mark M" when all have seen the annotation
// mark=M of the Service default/herd. If that also has the annotation pod=NAME, they must have seen
// the label mark=M on the Pod and the EndpointSlice default/NAME too.
// On SIGHUP all make the writes of a half hour. SIGTERM ends it.
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <map>

#include "base/bytes.h"
#include "base/log.h"
#include "tests/bench/herd/simulated_agent.h"

namespace coracle::bench {
namespace {

constexpr uint16_t kPort = 6443;
constexpr size_t kJoiningMax = 4;

class Herd final : port_linux::SignalEvents, SimulatedAgent::Listener {
 public:
  explicit Herd(HerdOptions options) : options_(std::move(options)) {}
  void run() {
    start_some();
    machine_.watch_signals(*this);
    machine_.run();
  }

 private:
  void start_some() {
    SimulatedAgent::Listener& self = *this;
    while (agents_.size() < std::min(options_.count, registered_ + kJoiningMax)) {
      agents_.push_back(std::make_unique<SimulatedAgent>(machine_, options_,
                                                         options_.first + agents_.size(), self));
      agents_.back()->request_join();
    }
  }
  void on_registered() override {
    if (++registered_ == options_.count) print("complete");
    start_some();
  }
  void on_mark(std::string_view mark) override {
    if (++marks_[std::string(mark)] == options_.count) print(join({"mark ", mark}));
  }
  void on_signal(int signal) override {
    if (signal != SIGHUP) return machine_.stop();
    for (const auto& each : agents_)
      each->refresh_times();
  }
  static void print(const std::string& line) {
    std::puts(line.c_str());
    std::fflush(stdout);
  }

  const HerdOptions options_;
  port_linux::Machine machine_;
  std::vector<std::unique_ptr<SimulatedAgent>> agents_;
  std::map<std::string, size_t> marks_;
  size_t registered_ = 0;
};

}  // namespace
}  // namespace coracle::bench

int main(int count, char** words) {
  using namespace coracle;
  if (count < 5 || !parse_unsigned(words[2]) || !parse_unsigned(words[3])) {
    std::fputs("usage: coracle_herd TOKEN FIRST COUNT SERVER...\n", stderr);
    return 2;
  }
  bench::HerdOptions options;
  options.token = words[1];
  options.first = static_cast<size_t>(parse_unsigned(words[2]).value_or(0));
  options.count = static_cast<size_t>(parse_unsigned(words[3]).value_or(0));
  for (int i = 4; i < count; ++i)
    options.servers.push_back({words[i], bench::kPort});
  if (const char* addresses = std::getenv("HERD_ADDRESSES"))
    options.addresses = parse_cidr(addresses);
  set_log_level(Level::kError);
  bench::Herd(std::move(options)).run();
  return 0;
}
