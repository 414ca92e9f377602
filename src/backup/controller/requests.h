// SPDX-License-Identifier: GPL-2.0-or-later
// The commands that wait for a round: `coracle backup now` and `coracle backup delete`.
#pragma once

#include <list>
#include <set>

#include "backup/controller/task.h"

namespace coracle::backup {

// The control socket, as far as these commands need it.
class RequestReplies {
 public:
  virtual void reply(uint64_t token, const Result<std::string>& text) = 0;
  virtual void show_progress(uint64_t token, uint64_t bytes) = 0;

 protected:
  ~RequestReplies() = default;
};

// The answer is JSON with the texts "output", "warnings" and "error". "failed" lists the series
// without a new backup, and "retry" says that the cause may pass.
class Requests {
 public:
  explicit Requests(RequestReplies& replies) : replies_(replies) {}

  void add_backup(uint64_t token, std::set<std::string> series);
  void add_deletion(uint64_t token, Task deletion);
  void refuse(uint64_t token, const Error& error);

  bool has_work() const;  // that has not begun
  bool has_deletion() const;
  bool wants(const std::string& series) const;
  std::string first_wanted_claim() const;  // empty: none
  std::optional<Task> take_deletion();
  void note_start(const std::string& series);
  void note_result(const TaskResult& result);  // That of a deletion has no series.
  void show_progress(uint64_t bytes);

  // `after` is the outcome of the round's housekeeping, as far as it has run.
  void answer_finished(const Result<>& after, std::string_view warnings);
  void fail_all(const Error& error);

 private:
  struct Request {
    uint64_t token = 0;
    std::set<std::string> waiting;
    std::set<std::string> running = {};
    std::set<std::string> failed = {};
    std::optional<Task> deletion = {};
    std::string output = {};
    std::string error = {};
    bool may_retry = true;
  };

  static void note_error(Request& request, std::string_view subject, const Error& error);
  void answer(const Request& request, std::string_view warnings);

  RequestReplies& replies_;
  std::list<Request> requests_;
};

}  // namespace coracle::backup
