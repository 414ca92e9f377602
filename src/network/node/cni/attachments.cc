// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/cni/attachments.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/backoff.h"
#include "base/bytes.h"
#include "base/search.h"
#include "network/api/added_pod_ranges.h"
#include "network/node/cni/cni_config.h"

namespace coracle::node {
namespace {

constexpr size_t kJobsMin = 2;
constexpr size_t kJobsMax = 12;
constexpr size_t kJobsOfAKindMax = 4;

constexpr Backoff kDeletePause{seconds(1), minutes(10)};
constexpr int kDeletesWithNamespace = 3;  // Until then the interfaces keep their addresses.
constexpr int kDeletesMax = 16;           // about an hour

AfterFailure after_failed_delete(int attempt) {
  if (attempt < kDeletesWithNamespace) return AfterFailure::kKeepNamespace;
  return attempt < kDeletesMax ? AfterFailure::kKeepRecord : AfterFailure::kKeepNothing;
}

// Without its DHCP daemon nothing renews the Pod's lease. An interface goes with its adapter, as at
// a USB reset, and does not return with it.
std::string find_attachment_loss(const CniNode& node,
                                 const std::string& uid,
                                 const std::string& record) {
  if (contains(record, kDhcpSocket) && !node.host.is_running(node.dhcp_lock(uid)))
    return "The DHCP daemon has exited";
  json::Tree tree;
  if (!tree.parse(record)) return {};
  for (const json::Node network : tree.root()["networks"]) {
    const json::Node link = interface_in_pod(network);
    if (link &&
        node.host.lacks_link(node.namespace_path(uid), link["name"].string(), link["mac"].string()))
      return join({"The interface ", link["name"].string(), " is gone"});
  }
  return {};
}

std::vector<api::StaticAddress> recorded_addresses(const std::string& record) {
  std::vector<api::StaticAddress> all;
  json::Tree tree;
  if (!tree.parse(record)) return all;
  for (const json::Node network : tree.root()["networks"]) {
    for (api::StaticAddress& each : api::static_addresses(network["selection"], network["plugins"]))
      all.push_back(std::move(each));
  }
  return all;
}

}  // namespace

class Attachments::Job final : public port::Job {
 public:
  Job(Attachments& owner, std::string uid, Entry& entry)
      : port::Job(port::IfCancelled::kSkip),
        owner_(owner),
        node_(owner.node_),
        uid_(std::move(uid)),
        runner_(entry.runner),
        step_(std::exchange(entry.next, Step::kNone)),
        record_(std::exchange(entry.record, {})),
        network_namespace_(entry.network_namespace),
        after_failure_(after_failed_delete(entry.failed_deletes + 1)) {
    if (owner.state_ == nullptr) return;
    for (const Cidr& range : api::added_pod_ranges(*owner.state_))
      node_.cluster_ranges.push_back(range);
  }

  void run() override {
    CniCalls calls(node_, *runner_, uid_);
    if (step_ == Step::kAdd)
      outcome_ = calls.add(record_, network_namespace_);
    else if (Result<> removed = calls.remove(after_failure_); !removed)
      outcome_ = std::move(removed).error();
  }
  void done() override { owner_.on_job_done(uid_, std::move(outcome_)); }

 private:
  Attachments& owner_;
  CniNode node_;
  const std::string uid_;
  const std::shared_ptr<port::PluginRunner> runner_;
  const Step step_;
  const std::string record_;
  const std::string network_namespace_;
  const AfterFailure after_failure_;
  Result<std::string> outcome_{std::string()};
};

Attachments::Attachments(CniNode node, port::Clock& clock, port::JobQueues& queues)
    : node_(std::move(node)),
      clock_(clock),
      queues_(queues) {}

Attachments::~Attachments() {
  for (const auto& [uid, entry] : entries_) {
    if (entry.runner) entry.runner->interrupt();
  }
}

void Attachments::start(Listener& listener) {
  listener_ = &listener;
  for (const std::string& uid : node_.recorded_pods()) {
    Entry& entry = entries_[uid];
    entry.outcome = node_.disk.read_file(node_.record_path(uid));
    if (*entry.outcome) entry.addresses = recorded_addresses(**entry.outcome);
    if (!listener.has_pod(uid)) detach(uid);
  }
}

void Attachments::check_attached() {
  for (const auto& [uid, entry] : entries_) {
    if (!entry.outcome || !*entry.outcome) continue;
    if (const std::string loss = find_attachment_loss(node_, uid, **entry.outcome); !loss.empty())
      listener_->on_attachment_lost(uid, loss);
  }
}

void Attachments::attach(const std::string& uid,
                         std::string record,
                         std::string network_namespace) {
  Entry& entry = entries_[uid];
  entry.is_wanted = true;
  entry.next = Step::kAdd;
  entry.networks.clear();
  if (json::Tree tree; tree.parse(record)) {
    for (const json::Node network : tree.root()["networks"])
      entry.networks += join({network["selection"]["namespace"].string(), "/",
                              network["selection"]["name"].string(), " "});
  }
  entry.record = std::move(record);
  entry.network_namespace = std::move(network_namespace);
  entry.outcome.reset();
  entry.failed_deletes = 0;
  entry.not_before = {};
  schedule(clock_.now());
}

// The mount is missing if the daemon before had a mount namespace of its own.
void Attachments::adopt(const std::string& uid, const std::string& network_namespace) {
  if (outcome(uid) != nullptr && !node_.host.is_pinned(node_.namespace_path(uid)))
    static_cast<void>(node_.host.pin_namespace(network_namespace, node_.namespace_path(uid)));
}

const Result<std::string>* Attachments::outcome(const std::string& uid) const {
  const auto found = entries_.find(uid);
  if (found == entries_.end()) return nullptr;
  const std::optional<Result<std::string>>& known = found->second.outcome;
  return known ? &*known : nullptr;
}

void Attachments::detach(const std::string& uid) {
  const auto found = entries_.find(uid);
  if (found == entries_.end() || !std::exchange(found->second.is_wanted, false)) return;
  Entry& entry = found->second;
  if (entry.runner) entry.runner->interrupt();
  entry.next = Step::kDelete;
  entry.outcome.reset();
  schedule(clock_.now());
}

bool Attachments::is_detaching(const std::string& uid) const {
  const auto found = entries_.find(uid);
  if (found == entries_.end()) return false;
  const Entry& entry = found->second;
  return !entry.is_wanted && entry.failed_deletes == 0 &&
         (entry.runner || entry.next != Step::kNone);
}

// The scheduler sees to this too, but not for Pods that name their node or were deleted by force.
Result<> Attachments::take_addresses(const std::string& uid, Entry& entry) {
  std::vector<api::StaticAddress> wanted = recorded_addresses(entry.record);
  for (const auto& [other_uid, other] : entries_) {
    const auto same =
        std::ranges::find_first_of(wanted, other.addresses, &api::StaticAddress::collides_with);
    if (other_uid == uid || same == wanted.end()) continue;
    entry.addresses.clear();
    return fail(Code::kConflict, join({"the address ", same->address.text(), " on ", same->link,
                                       " is held by the Pod with the UID ", other_uid}));
  }
  entry.addresses = std::move(wanted);
  return {};
}

void Attachments::schedule(Mono at) {
  if (!timer_) timer_ = clock_.timer(*this);
  timer_->arm(at);
}

// No kind gets all places, so one network that hangs delays no other.
std::string Attachments::kind_of(const Entry& entry) {
  return entry.next == Step::kAdd ? entry.networks : "DEL " + entry.networks;
}

void Attachments::on_alarm(port::Timer&) {
  const Mono now = clock_.now();
  const size_t share =
      shares_ != nullptr ? shares_->bytes_of(budget::Component::kChildren) : SIZE_MAX;
  const size_t jobs_max = std::clamp(share / budget::kPluginBytes, kJobsMin, kJobsMax);
  std::multiset<std::string> running;
  for (auto at = entries_.begin(); at != entries_.end();) {
    Entry& entry = at->second;
    if (!entry.runner) entry.queue.reset();
    if (entry.runner) running.insert(entry.kind);
    const bool is_over = !entry.is_wanted && !entry.runner && entry.next == Step::kNone;
    at = is_over ? entries_.erase(at) : std::next(at);
  }
  std::optional<Mono> again;
  for (auto& [uid, entry] : entries_) {
    if (entry.runner || entry.next == Step::kNone) continue;
    if (entry.not_before > now) {
      again = std::min(again.value_or(entry.not_before), entry.not_before);
      continue;
    }
    // The end of a job leads here again.
    if (running.size() >= jobs_max ||
        running.count(kind_of(entry)) >= std::min(jobs_max / 2, kJobsOfAKindMax))
      continue;
    if (Result<> taken = entry.next == Step::kAdd ? take_addresses(uid, entry) : Result<>();
        !taken) {
      entry.next = Step::kNone;
      entry.outcome = std::move(taken).error();
      listener_->on_attachment_changed(uid);
      continue;
    }
    entry.kind = *running.insert(kind_of(entry));
    entry.runner = node_.host.new_runner();
    entry.queue = queues_.create("cni", port::Priority::kNormal);
    entry.queue->submit(entry.job, std::make_unique<Job>(*this, uid, entry));
  }
  const auto daemons = std::ranges::count_if(entries_, [](const auto& each) {
    const Entry& entry = each.second;
    return entry.outcome && *entry.outcome && contains(**entry.outcome, kDhcpSocket);
  });
  if (shares_ != nullptr)
    charge_.emplace(*shares_,
                    (running.size() + static_cast<size_t>(daemons)) * budget::kPluginBytes);
  if (again) schedule(*again);
}

void Attachments::on_job_done(const std::string& uid, Result<std::string> outcome) {
  Entry& entry = entries_[uid];
  entry.runner.reset();
  schedule(clock_.now());
  if (!entry.is_wanted && entry.next == Step::kNone &&
      (outcome || entry.failed_deletes + 1 >= kDeletesWithNamespace))
    entry.addresses.clear();
  if (entry.next != Step::kNone) return;  // A later request has replaced this one.
  if (entry.is_wanted) {
    entry.outcome = std::move(outcome);
  } else if (!outcome) {
    const bool is_last = ++entry.failed_deletes == kDeletesMax;
    if (!is_last) entry.next = Step::kDelete;
    entry.not_before = clock_.now() + kDeletePause.after(entry.failed_deletes);
    if (is_last || entry.failed_deletes == 1)
      listener_->on_detach_failed(
          uid, outcome.error().message + (is_last ? "; giving up" : "; will retry"));
  }
  listener_->on_attachment_changed(uid);
}

}  // namespace coracle::node
