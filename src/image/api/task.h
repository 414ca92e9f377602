// SPDX-License-Identifier: GPL-2.0-or-later
// A caller's handle on a load, a pull or a removal. The caller owns it and may destroy it at any
// time; a pull for which no task waits any more is cancelled.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/list.h"
#include "base/result.h"

namespace coracle::node {

struct ImageOutcome {
  std::vector<std::string> names;  // loaded, pulled or removed; IDs of images without a name
  std::vector<std::string> warnings = {};
  std::string image_id = {};  // of a pull
  std::string digest = {};    // of a pull
};

struct PullProgress {
  uint64_t done = 0;
  uint64_t total = 0;  // bytes of all layers; 0 until the manifest is known
};

class ImageTask;

class ImageTaskListener {
 public:
  // The result is set. This may be called before the call that started the task returns, and it may
  // destroy the task.
  virtual void on_image_task_done(ImageTask& task) = 0;
  virtual void on_pull_progress(ImageTask&, PullProgress) {}  // may destroy this task, and no other

 protected:
  ~ImageTaskListener() = default;
};

class ImageTask final : public Link<ImageTask> {
 public:
  explicit ImageTask(ImageTaskListener& listener) : listener_(listener) {}

  const std::optional<Result<ImageOutcome>>& result() const { return result_; }

  void report(PullProgress progress) { listener_.on_pull_progress(*this, progress); }
  void finish(Result<ImageOutcome> result) {
    unlink();
    result_ = std::move(result);
    listener_.on_image_task_done(*this);
  }

 private:
  ImageTaskListener& listener_;
  std::optional<Result<ImageOutcome>> result_;
};

using ImageTasks = List<ImageTask>;

inline void finish_all(ImageTasks& tasks, const Result<ImageOutcome>& result) {
  while (ImageTask* task = tasks.front())
    task->finish(result);
}

}  // namespace coracle::node
