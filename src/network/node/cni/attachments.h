// SPDX-License-Identifier: GPL-2.0-or-later
// The second interfaces of all Pods of a node. It runs ADD and DEL as jobs, on a queue for each
// Pod, and repeats a DEL that has failed, also when the Pod is gone.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/client.h"
#include "budget/shares.h"
#include "network/api/static_addresses.h"
#include "network/node/cni/cni_calls.h"
#include "port/clock.h"
#include "port/jobs.h"

namespace coracle::node {

class Attachments final : port::Alarm {
 public:
  class Listener {
   public:
    virtual bool has_pod(const std::string& uid) const = 0;
    virtual void on_attachment_changed(const std::string& uid) = 0;
    virtual void on_detach_failed(const std::string& uid, const std::string& message) = 0;
    virtual void on_attachment_lost(const std::string& uid, const std::string& reason) = 0;

   protected:
    ~Listener() = default;
  };

  Attachments(CniNode node, port::Clock& clock, port::JobQueues& queues);
  ~Attachments();
  Attachments(const Attachments&) = delete;
  Attachments& operator=(const Attachments&) = delete;

  const CniNode& node() const { return node_; }
  void use_pod_ranges_of(const api::State& state) { state_ = &state; }
  void charge_to(budget::Shares& shares) { shares_ = &shares; }
  void start(Listener& listener);  // reads the records, once the Pods are adopted
  void check_attached();           // for lost interfaces and DHCP daemons

  void attach(const std::string& uid, std::string record, std::string network_namespace);
  void adopt(const std::string& uid, const std::string& network_namespace);
  // The record with its results, or why ADD failed. Null before ADD has ended, and after detach().
  const Result<std::string>* outcome(const std::string& uid) const;
  void detach(const std::string& uid);              // interrupts ADD
  bool is_detaching(const std::string& uid) const;  // until the first attempt has ended

 private:
  class Job;
  enum class Step : uint8_t { kNone, kAdd, kDelete };
  struct Entry {
    bool is_wanted = true;
    Step next = Step::kNone;
    std::string record;  // for the next ADD
    std::string network_namespace;
    std::vector<api::StaticAddress> addresses;  // that its interfaces may have
    std::optional<Result<std::string>> outcome;
    int failed_deletes = 0;
    Mono not_before;
    std::string networks;                        // the names of those that it asks for
    std::string kind;                            // of the job that runs; see kind_of()
    std::shared_ptr<port::PluginRunner> runner;  // while a job runs
    std::unique_ptr<port::JobQueue> queue;
    port::JobHandle job;
  };

  Result<> take_addresses(const std::string& uid, Entry& entry);
  static std::string kind_of(const Entry& entry);
  void schedule(Mono at);
  void on_alarm(port::Timer& timer) override;
  void on_job_done(const std::string& uid, Result<std::string> outcome);

  const CniNode node_;
  port::Clock& clock_;
  port::JobQueues& queues_;
  budget::Shares* shares_ = nullptr;
  std::optional<budget::ChildCharge> charge_;  // for the plugins and DHCP daemons that run
  const api::State* state_ = nullptr;
  Listener* listener_ = nullptr;
  std::unique_ptr<port::Timer> timer_;
  std::map<std::string, Entry> entries_;  // by the Pod's UID
};

}  // namespace coracle::node
