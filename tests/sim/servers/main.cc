// SPDX-License-Identifier: GPL-2.0-or-later
// coracle_servers [--seed N] [--worlds N] [--seconds N] [--failures N] [--clocks] [--log]:
// simulates whole clusters, one from each seed. A failure prints its seed and how to replay it.
#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <ctime>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "api/pod/pod_phase.h"
#include "base/bytes.h"
#include "base/log.h"
#include "tests/sim/servers/clock_faults.h"
#include "tests/sim/servers/cluster.h"
#include "tests/sim/servers/faults.h"
#include "tests/sim/servers/registers.h"

namespace coracle::sim {
namespace {

constexpr uint64_t kFaultsPerWorld = 6;
constexpr uint64_t kRepeatEvery = 16;  // seeds: that world runs twice and must end the same

struct Options {
  uint64_t seed = 1;
  uint64_t worlds = 20;
  uint64_t seconds = 0;   // of processor time; then no further world begins
  uint64_t failures = 5;  // likewise
  bool log = false;
  bool only_clocks = false;  // no other faults, and no users
};

struct Outcome {
  std::string failure;
  uint64_t hash = 0;
  uint64_t changes = 0;
  uint64_t operations = 0;
  uint64_t snapshots = 0;
  uint64_t starts = 0;
  uint64_t recoveries = 0;
};

const port_sim::World* logged_world = nullptr;

// Each node runs the Pods that are bound to it, and no other.
bool nodes_match_the_api(Cluster& cluster) {
  const std::vector<api::ObjectRef> pods = cluster.ledger.list(api::kPod, "default");
  return std::ranges::all_of(cluster.devices(), [&](const Device* device) {
    std::set<std::string> bound;
    for (const api::ObjectRef& pod : pods) {
      json::Tree tree;
      const json::Node root = pod->parse(tree);
      if (root["spec"]["nodeName"].string() == device->name() && !api::has_ended(root))
        bound.emplace(pod->uid());
    }
    return bound == device->containers().running();
  });
}

void check_at_rest(Cluster& cluster) {
  cluster.heal();
  cluster.run_for(seconds(8));
  for (int second = 0; second < 90 && !nodes_match_the_api(cluster); ++second)
    cluster.run_for(seconds(1));
  if (!nodes_match_the_api(cluster))
    cluster.findings.add("at rest, the nodes do not run exactly the Pods that are bound to them");
  cluster.heal();
  if (!cluster.findings.none()) return;
  for (const auto& server : cluster.servers)
    cluster.ledger.compare_with(server->store(), server->name());
}

uint64_t work_through_faults(Cluster& cluster) {
  const UserContext context = cluster.user_context();
  Registers registers(context);
  std::vector<std::unique_ptr<User>> writers;
  std::vector<std::unique_ptr<User>> readers;
  for (size_t server = 0; server < kServers; ++server) {
    writers.push_back(registers.make_user());
    readers.push_back(make_cached_reader(context, server));
    readers.push_back(make_watcher(context, server));
  }
  writers.push_back(make_revoker(context));
  writers.push_back(make_contender(context));
  cluster.run_for(seconds(2));
  for (uint64_t i = 0; i < kFaultsPerWorld && cluster.findings.none(); ++i)
    inject_fault(cluster);
  correct_clocks(cluster);
  for (const auto& writer : writers)
    writer->stop();
  check_at_rest(cluster);
  for (const auto& reader : readers)
    reader->finish();
  if (cluster.findings.none()) registers.judge();
  return registers.answered();
}

Outcome simulate(uint64_t seed, bool only_clocks) {
  const auto cluster = std::make_unique<Cluster>(seed);
  logged_world = &cluster->world;
  Outcome outcome;
  cluster->form();
  if (cluster->findings.none() && !only_clocks) outcome.operations = work_through_faults(*cluster);
  if (cluster->findings.none()) check_credentials_through_clock_faults(*cluster);
  outcome.changes = cluster->ledger.changes().size();
  outcome.snapshots = cluster->net.snapshots();
  if (cluster->findings.none() && !only_clocks && cluster->dice.chance(50)) {
    lose_quorum_and_recover(*cluster);
    check_at_rest(*cluster);
    outcome.recoveries = 1;
  }
  for (const Device* device : cluster->devices())
    outcome.starts += device->containers().starts();
  outcome.failure = cluster->findings.first();
  outcome.hash = cluster->ledger.hash();
  return outcome;
}

int run(const Options& options) {
  Outcome sum;
  uint64_t worlds = 0;
  uint64_t failed = 0;
  for (; worlds < options.worlds && failed < options.failures; ++worlds) {
    const auto spent = static_cast<uint64_t>(clock()) / static_cast<uint64_t>(CLOCKS_PER_SEC);
    if (options.seconds != 0 && spent >= options.seconds) break;
    const uint64_t seed = options.seed + worlds;
    Outcome outcome = simulate(seed, options.only_clocks);
    if (outcome.failure.empty() && seed % kRepeatEvery == 1 &&
        simulate(seed, options.only_clocks).hash != outcome.hash)
      outcome.failure = "the same seed gave another history";
    if (!outcome.failure.empty()) {
      ++failed;
      std::printf("FAILED seed %" PRIu64 ": %s\n  replay: coracle_servers --seed %" PRIu64
                  " --worlds 1 --log%s\n",
                  seed, outcome.failure.c_str(), seed, options.only_clocks ? " --clocks" : "");
      std::fflush(stdout);
    }
    for (const auto figure : {&Outcome::changes, &Outcome::operations, &Outcome::snapshots,
                              &Outcome::starts, &Outcome::recoveries})
      sum.*figure += outcome.*figure;
  }
  std::printf("servers: %" PRIu64 " worlds, %" PRIu64 " committed changes, %" PRIu64
              " operations judged, %" PRIu64 " snapshots, %" PRIu64 " container starts, %" PRIu64
              " recoveries\n",
              worlds, sum.changes, sum.operations, sum.snapshots, sum.starts, sum.recoveries);
  std::printf("%" PRIu64 " passed, %" PRIu64 " failed\n", worlds - failed, failed);
  return failed == 0 ? 0 : 1;
}

bool parse(int count, char** words, Options& options) {
  for (int i = 1; i < count; ++i) {
    const std::string_view word = words[i];
    if (word == "--log" || word == "--clocks") {
      (word == "--log" ? options.log : options.only_clocks) = true;
      continue;
    }
    uint64_t* const number = word == "--seed"       ? &options.seed
                             : word == "--worlds"   ? &options.worlds
                             : word == "--seconds"  ? &options.seconds
                             : word == "--failures" ? &options.failures
                                                    : nullptr;
    const auto value = i + 1 < count ? parse_unsigned(words[++i]) : std::nullopt;
    if (number == nullptr || !value) return false;
    *number = *value;
  }
  return true;
}

void print_log_line(Level, std::string_view line) {
  std::printf("%8" PRId64 " %.*s\n", Duration{logged_world->now().ns}.ms(),
              static_cast<int>(line.size()), line.data());
}

}  // namespace
}  // namespace coracle::sim

int main(int count, char** words) {
  coracle::sim::Options options;
  if (!coracle::sim::parse(count, words, options)) {
    std::fprintf(stderr,
                 "usage: coracle_servers [--seed N] [--worlds N] [--seconds N] [--failures N] "
                 "[--clocks] [--log]\n");
    return 2;
  }
  coracle::set_log_sink([](coracle::Level, std::string_view) {});
  if (options.log) {
    coracle::set_log_level(coracle::Level::kDebug);
    coracle::set_log_sink(coracle::sim::print_log_line);
  }
  return coracle::sim::run(options);
}
