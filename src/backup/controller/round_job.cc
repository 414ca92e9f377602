// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/round_job.h"

#include "backup/controller/claim_tasks.h"
#include "base/backoff.h"
#include "cluster/recovery/revocations.h"

namespace coracle::backup {

// It uses its RoundJob only inside on_loop() and done().
class RoundJob::Worker final : public port::Job, RoundListener {
 public:
  Worker(RoundJob& link, Target target, HousekeepingMemory memory)
      : Job(port::IfCancelled::kSkip),
        loop_(link),
        job_(link.queue_->context()),
        disk_(link.context_.host.disk()),
        now_(link.context_.host.clock().trusted()),
        data_directory_(link.context_.config.data_dir),
        vault_(link.context_.vault),
        options_{link.context_.store.membership().cluster(), target.retention,
                 target.directory.empty()},
        target_(std::move(target)),
        memory_(std::move(memory)) {}

 private:
  static Error cancelled() { return fail(Code::kUnavailable, "cancelled"); }

  void run() override { report_ = open_and_run(); }
  void done() override { loop_.owner_.on_round_done(std::move(report_), std::move(memory_)); }

  Result<HousekeepingReport> open_and_run() {
    const std::unique_ptr<ObjectStore> store =
        TRY(open_store(target_, {disk_, job_, now_, data_directory_}));
    const RepositoryContext context{
        *store, job_, {disk_, data_directory_}, cache_directory(data_directory_)};
    return run_round(context, vault_, options_, *this, memory_);
  }

  // The former key must open nothing that is read after a rotation.
  template <class Value, class Function>
  Result<Value> on_loop(Function function) {
    Result<Value> result = cancelled();
    call_on_loop([&] {
      loop_.last_contact_ = loop_.context_.host.clock().now();
      if (loop_.context_.vault.newest_key_id() == vault_.newest_key_id())
        result = function();
      else
        result = fail(Code::kUnavailable, "secrets.key was rotated meanwhile");
    });
    return result;
  }

  Result<> report_catalog(Catalog& catalog) override {
    const std::vector<Backup> newest = newest_of_each_owner(
        catalog.backups(),
        [&](const Backup& each) { return each.generation == catalog.current().number; });
    return on_loop<Nothing>([&, time = catalog.context().store.now()] {
      loop_.owner_.on_backups_listed(newest, catalog.current().repository.url(), time);
      return Nothing();
    });
  }

  Result<bool> has_unfinished_backup() override {
    return on_loop<bool>([&] { return loop_.owner_.has_unfinished_backup(); });
  }

  Result<AcceptedShrinks> read_accepted_shrinks() override {
    return on_loop<AcceptedShrinks>([&] { return accepted_shrinks(loop_.context_.store); });
  }
  Result<std::optional<Task>> next_task(bool is_urgent) override {
    return on_loop<std::optional<Task>>([&] { return loop_.owner_.next_task(is_urgent); });
  }

  Result<> report(const TaskResult& result) override {
    return on_loop<Nothing>([&] {
      loop_.state_.reset();
      loop_.owner_.on_task_done(result);
      return Nothing();
    });
  }

  Result<> report_progress(uint64_t uploaded_bytes) override {
    return on_loop<Nothing>([&] {
      loop_.uploaded_bytes_ = uploaded_bytes;
      return Nothing();
    });
  }

  Result<std::string> read_state() override {
    const Mono deadline = job_.now() + minutes(5);
    for (Backoff pause(milliseconds(1), milliseconds(500)); job_.now() < deadline;) {
      std::string piece;
      const bool has_more = TRY(on_loop<bool>([&] {
        Result<bool> more =
            (loop_.state_ ? *loop_.state_ : loop_.state_.emplace(loop_.context_)).next(piece);
        if (!more || !*more) loop_.state_.reset();
        return more;
      }));
      if (!has_more) return std::string();
      if (!piece.empty()) return piece;
      TRY(job_.wait(pause.next()));
    }
    return fail(Code::kTimeout, "nothing could be read for 5 minutes; check the server's disk");
  }

  Result<std::string> read_revocations() override {
    return on_loop<std::string>([&] { return cluster::current_revocations(loop_.context_.store); });
  }

  Result<> send_to_node(const Task& task, std::string request) override {
    return on_loop<Nothing>([&] {
      loop_.link_.send(task.node, task.is_own_node, task.claims.front().volume, std::move(request));
      return Nothing();
    });
  }

  Result<std::optional<std::string>> take_node_reply() override {
    return on_loop<std::optional<std::string>>([&] { return loop_.link_.take_reply(); });
  }

  RoundJob& loop_;
  port::JobContext& job_;
  port::Disk& disk_;
  const Wall now_;
  const std::string data_directory_;
  const store::Vault vault_;
  const RoundOptions options_;
  const Target target_;
  HousekeepingMemory memory_;
  Result<HousekeepingReport> report_ = cancelled();
};

RoundJob::RoundJob(const ServerContext& context, const Nodes& nodes, Owner& owner)
    : context_(context),
      owner_(owner),
      link_(context.store, context.host.clock(), nodes.agents, nodes.own),
      last_contact_(context.host.clock().now()),
      queue_(context.host.queues().create_interruptible("backup-upload")) {}

void RoundJob::start(Target target, HousekeepingMemory memory) {
  queue_->submit(std::make_unique<Worker>(*this, std::move(target), std::move(memory)));
}

}  // namespace coracle::backup
