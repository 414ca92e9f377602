// SPDX-License-Identifier: GPL-2.0-or-later
// Carries out the requests of `coracle image`: for the control socket of a daemon, and for the
// command itself when no daemon runs.
//
//   image load PATH [NAME PLATFORM] | image pull NAME | image ls | image rm NAME | image prune
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "control/control.h"
#include "image/node/node_images.h"

namespace coracle::control {

bool is_image_command(const std::vector<std::string>& words);

class ImageControl final : node::ImageTaskListener {
 public:
  explicit ImageControl(ControlReplies& replies) : replies_(replies) {}

  void open(node::NodeImages& images) { images_ = &images; }
  bool take(uint64_t token, const std::vector<std::string>& words);  // false: not about images

 private:
  struct Request {
    std::string verb;
    std::unique_ptr<node::ImageTask> task;
  };
  node::ImageTask& new_task(uint64_t token, const std::string& verb);
  void load(uint64_t token, const std::vector<std::string>& words);
  uint64_t token_of(const node::ImageTask& task) const;
  void on_image_task_done(node::ImageTask& task) override;
  void on_pull_progress(node::ImageTask& task, node::PullProgress progress) override;

  ControlReplies& replies_;
  node::NodeImages* images_ = nullptr;
  std::map<uint64_t, Request> requests_;
};

}  // namespace coracle::control
