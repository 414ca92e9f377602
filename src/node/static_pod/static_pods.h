// SPDX-License-Identifier: GPL-2.0-or-later
// An api::Client that shows the static Pods of this node in place of their mirror Pods, and passes
// everything else through. The node agent and the proxy therefore treat a static Pod like any
// other: its status is written here, and when its file changes it is deleted gracefully and a
// successor with a new UID appears. None of this needs a server.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "api/client.h"
#include "base/backoff.h"
#include "base/callback.h"
#include "base/subscribers.h"
#include "node/static_pod/mirror_pods.h"
#include "node/static_pod/static_record.h"
#include "port/clock.h"
#include "port/file_watch.h"
#include "port/jobs.h"
#include "port/random.h"

namespace coracle::node {

class StaticPods final : public api::Client,
                         api::State,
                         MirrorPods::Source,
                         port::FileEvents,
                         port::TurnEnd,
                         port::Alarm {
 public:
  // Receives a reason and a message, once for each problem until it has been absent.
  using ProblemCallback = Callback<std::string_view, const std::string&>;
  struct Context {
    api::Client& client;
    port::Clock& clock;
    port::Disk& disk;
    port::Random& random;
    port::JobQueues& queues;
    port::FileWatcher& files;
  };
  struct Options {
    StaticSource source;
    std::string data_directory;
    std::string network;  // a Pod that was started with another one is replaced
  };

  // Reads the directory, so the state is complete afterwards.
  StaticPods(const Context& context, Options options, ProblemCallback on_problem);
  StaticPods(const StaticPods&) = delete;
  StaticPods& operator=(const StaticPods&) = delete;

  // The UID of the static Pod that `mirror` stands for; empty if there is none.
  std::string_view uid_behind(const api::Object& mirror) const;

  const api::State& state() const override { return *this; }
  Handle subscribe(api::ChangeCallback on_change) override {
    return feeds_.add(std::move(on_change));
  }
  Handle submit(api::Call call, api::AnswerCallback done) override;
  std::string_view forwarded_server() const override { return context_.client.forwarded_server(); }

 private:
  struct Instance {
    StaticRecord record;
    api::ObjectRef pod;
  };
  struct LocalCall {
    api::Call call;
    api::AnswerCallback done;
  };
  struct Restart {  // of a Pod that has failed as a whole
    Backoff backoff{seconds(10), minutes(10)};
    std::optional<Mono> at;
  };

  api::ObjectRef get(const api::Kind& kind,
                     std::string_view ns,
                     std::string_view name) const override;
  bool lacks(const api::Kind& kind, std::string_view ns, std::string_view name) const override;
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const override;
  // Without the static Pods. Only network policies call it, for the Pods of other nodes.
  void list_after(const api::Kind& kind,
                  const std::string& after,
                  api::Visitor& visitor) const override {
    context_.client.state().list_after(kind, after, visitor);
  }
  uint64_t version() const override { return context_.client.state().version(); }
  bool hides(const api::Object& pod) const;

  void on_change(const api::Change& change);
  api::ObjectRef static_pod(const PodName& name) const override;
  void on_mirror_refused(const std::string& message) override;
  void on_files_changed() override;
  void on_turn_end() override;
  void on_alarm(port::Timer&) override { reconcile(); }

  void take_scan(StaticScan scan);
  void reconcile();
  bool is_outdated(const PodName& name, const StaticRecord& record) const;
  std::string network_of(const StaticManifest& manifest) const;
  void create(const PodName& name, const StaticManifest& manifest);
  void add(const PodName& name, StaticRecord record);
  void begin_deletion(const PodName& name, Instance& instance);
  Result<api::ObjectRef> execute(const api::Call& call);
  void plan_restart(const PodName& name, json::Node pod);
  void store(const PodName& name, Instance& instance, json::Node pod);
  void publish(const api::Change& change);

  Context context_;
  ProblemCallback on_problem_;
  const Options options_;
  StaticRecords records_;
  StaticManifests wanted_;
  std::vector<std::string> problems_;  // of the last scan
  std::map<PodName, Instance> instances_;
  std::map<PodName, Restart> restarts_;
  Subscribers<const api::Change&> feeds_;
  std::vector<LocalCall> calls_;
  uint64_t last_version_ = 0;
  MirrorPods mirrors_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<port::FileWatch> watch_;
  std::unique_ptr<port::JobQueue> job_queue_ =
      context_.queues.create("static-pods", port::Priority::kNormal);
  port::JobHandle scanning_;
  Handle subscription_;
};

}  // namespace coracle::node
