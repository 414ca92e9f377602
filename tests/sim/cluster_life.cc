// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/cluster_life.h"

#include <algorithm>
#include <map>

#include "base/bytes.h"
#include "tests/sim/convergence.h"
#include "tests/sim/errand.h"

namespace coracle::sim {
namespace {

constexpr Duration kPatience = seconds(60);
constexpr Duration kLookEvery = milliseconds(500);
constexpr Duration kOnTimeAfter = seconds(125);
constexpr Duration kNodeGrace = seconds(40);
constexpr Duration kToleration = seconds(300);
constexpr uint64_t kPeople = 2;
constexpr uint64_t kLeasesWhileIdle = 12;
constexpr Duration kIdleTime = seconds(10 * kLeasesWhileIdle);
// A Lease: its timer and the answer; if it is written, the timer of that, the append and its end. A
// flush of the store, once a minute: its timer, the job and its end. Old Events, every ten minutes:
// the timer, the append and its end. Nothing else may turn the loop.
constexpr uint64_t kIdleTurnsMax = kNodes * ((kLeasesWhileIdle + 1) * 2 + 3) + 3 * 3 + 3;

struct SightRow {
  const api::Kind* kind;
  std::string_view ns;
  std::string_view path;
};
constexpr SightRow kSights[] = {
    {&api::kPod, "", "/api/v1/pods"},
    {&api::kDeployment, "", "/apis/apps/v1/deployments"},
    {&api::kConfigMap, "n0", "/api/v1/namespaces/n0/configmaps"},
    {&api::kNamespace, "", "/api/v1/namespaces"},
};

bool goes_on_at_rest(const api::Change& change) {
  const api::Kind* kind = &change.after->kind();
  return kind == &api::kLease || (kind == &api::kEvent && change.type == api::ChangeType::kDeleted);
}

}  // namespace

ClusterLife::ClusterLife(uint64_t seed, Duration days) : world_(seed), days_(days) {
  store::StoreOptions options;
  options.directory = "/var/lib/coracle/store";
  options.segment_bytes = size_t{32 * 1024} << dice().below(6);
  options.segments = dice().between(2, 5);
  house_.use_options(std::move(options));
  for (size_t i = 0; i < kNodes; ++i)
    kubelets_.push_back(std::make_unique<Kubelet>(node_.clock(), i, dice().roll(), findings_));
  for (uint64_t i = 0; i < kPeople; ++i)
    people_.push_back(std::make_unique<Person>(desk_, dice().roll(), history_, findings_));
  for (const SightRow& row : kSights) {
    onlookers_.push_back(std::make_unique<Onlooker>(
        desk_, house_, history_, findings_,
        Onlooker::Sight{row.kind, std::string(row.ns), std::string(row.path)}));
  }
}

ClusterLife::~ClusterLife() {
  disk().power_off();
  detach_nodes();
}

bool ClusterLife::live() {
  for (const auto& onlooker : onlookers_)
    onlooker->begin(dice().roll());
  for (const auto& person : people_)
    person->work();
  const uint64_t lives = dice().between(2, 8);
  for (uint64_t i = 0; i < lives && findings_.none(); ++i)
    live_once();
  if (findings_.none()) live_on();
  for (const auto& person : people_)
    person->rest();
  if (findings_.none()) come_to_rest("after the faults");
  if (findings_.none()) lose_a_node();
  if (findings_.none()) leave_alone(kOnTimeAfter);
  if (findings_.none()) grow_old();
  if (findings_.none()) settle();
  if (findings_.none()) check_onlookers();
  if (findings_.none()) check_idle();
  if (findings_.none()) clear_away();
  if (findings_.none()) check_expiry();
  return findings_.none();
}

// Opening may be cut short, too, again and again.
void ClusterLife::open_again() {
  for (int i = 0; i < 100 && findings_.none(); ++i) {
    const Result<> opened = house_.open();
    if (opened) return attach_nodes();
    if (powered()) return findings_.add("does not open: " + opened.error().message);
    cut();
  }
}

void ClusterLife::attach_nodes() {
  for (size_t i = 0; i < kNodes; ++i)
    kubelets_[i]->attach(house_.node_client(i));
}

void ClusterLife::detach_nodes() {
  for (const auto& kubelet : kubelets_)
    kubelet->detach();
}

void ClusterLife::live_once() {
  const auto operations = disk().platter().operations();
  if (dice().chance(70)) {
    const uint64_t most = dice().chance(30) ? 60 : 3000;
    disk().faults().power_off_at = operations + dice().between(1, most);
  }
  open_again();
  const Mono end = world_.now() + milliseconds(static_cast<int64_t>(dice().between(100, 15'000)));
  while (world_.now() < end && powered() && findings_.none()) {
    pass(milliseconds(static_cast<int64_t>(dice().between(50, 2000))));
    trouble();
  }
  end_trouble();
  end_life();
  world_.run_for(milliseconds(static_cast<int64_t>(dice().between(0, 5000))));
}

// The last one is not ended: from slowness and a full disk the server must recover by itself.
void ClusterLife::live_on() {
  disk().faults().power_off_at = 0;
  open_again();
  work_in_trouble();
}

void ClusterLife::work_in_trouble() {
  const Mono end = world_.now() + milliseconds(static_cast<int64_t>(dice().between(100, 15'000)));
  while (world_.now() < end && powered() && findings_.none()) {
    pass(milliseconds(static_cast<int64_t>(dice().between(50, 2000))));
    trouble();
  }
  end_trouble();
}

void ClusterLife::grow_old() {
  const Mono end = world_.now() + days_;
  while (world_.now() < end && findings_.none()) {
    for (const auto& person : people_)
      person->work();
    const bool survives = dice().chance(60);
    if (!survives)
      disk().faults().power_off_at = disk().platter().operations() + dice().below(3000);
    work_in_trouble();
    if (!survives) {
      end_life();
      open_again();
    }
    for (const auto& person : people_)
      person->rest();
    // What is to be waited for takes no longer because of a clock that jumps.
    if (dice().chance(25)) set_clock_wrong();
    if (findings_.none()) come_to_rest("in later life");
    node_.clock().mend_wall();
    if (findings_.none() && dice().chance(15)) lose_a_node();
    history_.forget();
    // From seconds to 18 hours: troubles come close together, and what takes long (Events that
    // expire, CronJobs, the store's flushes) gets its time.
    const uint64_t most = uint64_t{16} << dice().below(13);
    const Duration quiet = seconds(static_cast<int64_t>(dice().between(1, most)));
    leave_alone(std::min(quiet, std::max(end - world_.now(), seconds(1))));
  }
}

void ClusterLife::leave_alone(Duration time) {
  world_.run_for(time);
  if (time < kOnTimeAfter) return;
  const std::string late = what_is_late({house_.store(), kubelets_}, node_.clock().wall());
  if (!late.empty()) findings_.add(late);
}

// An agent falls silent and is given up step by step; at any of them it may come back.
void ClusterLife::lose_a_node() {
  Kubelet& agent = an_agent();
  const std::string path = join({"/api/v1/nodes/", agent.name()});
  const uint64_t how_far = dice().below(4);
  agent.detach();
  await_loss(Loss::kNoticed, agent.name(), kNodeGrace);
  if (how_far > 0) await_loss(Loss::kEvicted, agent.name(), kToleration);
  if (how_far == 2) {
    ask_and_wait(merge(
        path, join({R"({"spec":{"taints":[{"key":"node.kubernetes.io/out-of-service",)",
                    R"("effect":")", dice().chance(50) ? "NoExecute" : "NoSchedule", R"("}]}})"})));
    await_loss(Loss::kOutOfService, agent.name(), {});
    ask_and_wait(merge(path, R"({"spec":{"taints":null}})"));
  } else if (how_far == 3) {
    ask_and_wait(make_request("DELETE", path));
    await_loss(Loss::kDeleted, agent.name(), kNodeGrace);
  }
  attach_nodes();
  come_to_rest("after a node came back");
}

// A new leader counts from its own start.
void ClusterLife::await_loss(Loss loss, std::string_view node, Duration after) {
  if (dice().chance(30)) {
    node_.job_latency = {milliseconds(1), milliseconds(150)};
    pass(milliseconds(static_cast<int64_t>(dice().below(static_cast<uint64_t>(after.ms()) + 500))));
    house_.lose_lead();
    house_.lead();
    node_.job_latency = {};
  }
  pass(after + seconds(15));
  const std::string missing = what_is_missing_after(loss, {house_.store(), kubelets_}, node);
  if (!missing.empty()) findings_.add(join({"without ", node, ": ", missing}));
}

void ClusterLife::pass(Duration time) {
  world_.run_until([this] { return !powered() || !findings_.none(); }, time);
}

void ClusterLife::trouble() {
  const Duration slow = milliseconds(static_cast<int64_t>(dice().between(1, 150)));
  switch (dice().below(14)) {
    case 0:
      node_.job_latency = {milliseconds(1), slow};
      break;
    case 1:
      disk().faults().capacity = disk().platter().bytes_used() + dice().below(64 * 1024);
      break;
    case 2:
      world_.net().cut(node_.number(), desk_.number(), true);
      break;
    case 3:
      people_[dice().below(people_.size())]->let_go();
      break;
    case 4:
      onlookers_[dice().below(onlookers_.size())]->let_go();
      break;
    case 5:
      if (powered()) house_.lose_lead();
      break;
    case 6:
      if (powered()) house_.lose_lead();
      if (powered()) house_.lead();
      break;
    case 9:
      set_clock_wrong();
      break;
    case 10:
      an_agent().detach();
      break;
    case 7:
    case 8:
      end_trouble();
      break;
    default:
      break;
  }
}

// By up to ten years, as a clock without a battery is.
void ClusterLife::set_clock_wrong() {
  constexpr int64_t kSeconds = int64_t{10} * 365 * 24 * 3600;
  const auto by = static_cast<int64_t>(dice().below(2 * kSeconds)) - kSeconds;
  node_.clock().set_wall(node_.clock().wall() + seconds(by));
}

void ClusterLife::end_trouble() {
  node_.clock().mend_wall();
  if (powered()) house_.lead();
  if (powered()) attach_nodes();
  node_.job_latency = {};
  disk().faults().capacity = UINT64_MAX;
  world_.net().cut(node_.number(), desk_.number(), false);
}

void ClusterLife::end_life() {
  if (!powered()) return cut();
  const uint64_t how = dice().below(10);
  if (how < 4) return cut();
  if (how < 8) return die();
  stop();
}

void ClusterLife::die() {
  detach_nodes();
  house_.demolish();
}

void ClusterLife::cut() {
  cuts_++;
  disk().power_off();
  die();
  disk().power_on();
}

void ClusterLife::stop() {
  disk().faults().power_off_at = 0;
  const uint64_t before = house_.store().version();
  detach_nodes();
  const Result<> closed = house_.close();
  // What does not fit on the disk yet stays in the log.
  if (!closed && closed.error().code != Code::kUnavailable)
    findings_.add("close: " + closed.error().message);
  if (house_.store().version() < before) findings_.add("close went back");
  house_.demolish();
}

void ClusterLife::come_to_rest(std::string_view when) {
  disk().faults().power_off_at = 0;
  for (const auto& kubelet : kubelets_)
    kubelet->pods_fail = false;
  const Mono start = world_.now();
  std::string missing = "people wait for answers";
  std::map<std::string, int> looks;  // how long each thing was missing
  uint64_t looked_at = 0;            // the version that `missing` tells of
  const auto is_resting = [](const auto& person) { return person->is_resting(); };
  while (world_.now() - start < kPatience && findings_.none() && !missing.empty()) {
    pass(kLookEvery);
    ++looks[missing];
    if (!std::all_of(people_.begin(), people_.end(), is_resting)) continue;
    if (looked_at == history_.last() && house_.controllers_idle()) continue;
    missing = "controllers are busy";
    if (!house_.controllers_idle()) continue;
    missing = what_is_missing({house_.store(), kubelets_});
    looked_at = history_.last();
  }
  for (const auto& kubelet : kubelets_)
    kubelet->pods_fail = true;
  ++rests_;
  slowest_rest_ = std::max(slowest_rest_, world_.now() - start);
  if (missing.empty() || looks.empty()) return;
  // The last look may have met a CronJob at work.
  const auto longest =
      std::ranges::max_element(looks, {}, [](const auto& each) { return each.second; });
  findings_.add(join({"no rest ", when, ": ", longest->first}));
}

// What stands still goes on, and what would never leave the cluster idle ends.
void ClusterLife::settle() {
  struct Row {
    const api::Kind* kind;
    std::string_view method;
    std::string_view body;
  };
  constexpr Row kRows[] = {
      {&api::kDeployment, "PATCH", R"({"spec":{"paused":false}})"},
      {&api::kCronJob, "PATCH", R"({"spec":{"suspend":true}})"},
      {&api::kHorizontalPodAutoscaler, "DELETE", ""},
  };
  const History::Objects objects = history_.objects();
  for (const Row& row : kRows) {
    for (const auto& [key, object] : objects) {
      if (&object->kind() != row.kind) continue;
      http::Request request =
          make_request(row.method,
                       join({"/apis/", row.kind->group, "/", row.kind->version, "/namespaces/",
                             object->ns(), "/", row.kind->plural, "/", object->name()}),
                       std::string(row.body));
      if (row.method == "PATCH")
        request.headers = {{"content-type", "application/merge-patch+json"}};
      ask_and_wait(std::move(request));
    }
  }
  come_to_rest("after all was settled");
}

void ClusterLife::check_onlookers() {
  const auto all_know = [this] {
    return !findings_.none() ||
           std::all_of(onlookers_.begin(), onlookers_.end(),
                       [](const auto& onlooker) { return onlooker->is_up_to_date(); });
  };
  if (world_.run_until(all_know, kPatience)) return;
  for (const auto& onlooker : onlookers_) {
    if (!onlooker->is_up_to_date())
      findings_.add(join({"a watch of ", onlooker->name(), " hears nothing"}));
  }
}

// Alone with a node that renews its Lease and Events that go when they are an hour old: nothing
// else may change, and hardly a turn be made.
void ClusterLife::check_idle() {
  for (const auto& [key, object] : history_.objects()) {
    pods_ += &object->kind() == &api::kPod ? 1 : 0;
    deployments_ += &object->kind() == &api::kDeployment ? 1 : 0;
  }
  for (const auto& person : people_)
    person->let_go();
  for (const auto& onlooker : onlookers_)
    onlooker->close();
  // The scheduler looks again at what did not fit, up to ten seconds after the last change.
  world_.run_for(seconds(15));
  const uint64_t before = history_.last();
  const uint64_t turns = world_.turns();
  world_.run_for(kIdleTime);
  for (const api::Change& change : history_.changes()) {
    if (change.version > before && !goes_on_at_rest(change))
      findings_.add(
          join({change.after->key(), " changed while nothing happened: ", change.after->text()}));
  }
  idle_turns_ = world_.turns() - turns;
  if (idle_turns_ > kIdleTurnsMax)
    findings_.add(join({"an idle cluster made ", std::to_string(idle_turns_), " turns"}));
}

void ClusterLife::clear_away() {
  for (uint64_t i = 0; i < kNamespaces && findings_.none(); ++i) {
    ask_and_wait(
        make_request("DELETE", join({"/api/v1/namespaces/", kNamespacePrefix, std::to_string(i)})));
  }
  come_to_rest("after everything was deleted");
  for (const auto& [key, object] : history_.objects()) {
    const bool mine = object->ns().starts_with(kNamespacePrefix);
    if (mine || &object->kind() == &api::kPod) findings_.add(key + " was left behind");
  }
}

// Events go after an hour, whatever the clock said when they were written.
void ClusterLife::check_expiry() {
  world_.run_for(minutes(75));
  for (const auto& [key, object] : history_.objects()) {
    if (&object->kind() == &api::kEvent) findings_.add(key + " does not expire");
  }
}

void ClusterLife::ask_and_wait(http::Request request) {
  Person& person = *people_.front();
  person.ask(std::move(request));
  const bool answered = world_.run_until([&] { return person.is_resting(); }, kPatience);
  if (!answered) findings_.add("no answer");
}

ClusterLife::Figures ClusterLife::figures() const {
  Figures figures;
  figures.cuts = cuts_;
  figures.lives = house_.life();
  for (const auto& person : people_) {
    figures.granted += person->granted();
    figures.refused += person->refused();
    figures.unanswered += person->unanswered();
  }
  for (const auto& onlooker : onlookers_) {
    figures.heard += onlooker->heard();
    figures.expired += onlooker->expired();
  }
  figures.idle_turns = idle_turns_;
  figures.pods = pods_;
  figures.deployments = deployments_;
  figures.rests = rests_;
  figures.slowest_rest = slowest_rest_;
  figures.lived = world_.now() - Mono{};
  figures.trace_hash = history_.trace_hash();
  return figures;
}

}  // namespace coracle::sim
