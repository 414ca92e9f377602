// SPDX-License-Identifier: GPL-2.0-or-later
// An image store that `coracle image` opens itself: that of a node whose daemon does not run, or
// that of a firmware which is being built.
#pragma once

#include <memory>
#include <optional>

#include "control/image_control.h"
#include "port/linux/machine.h"

namespace coracle::control {

class LocalImageStore final : ControlReplies, node::ImageHost {
 public:
  LocalImageStore(port_linux::Machine& machine, const node::ImageOptions& options);
  ~LocalImageStore() { machine_.queues().queue(port::QueueName::kImages).drain(); }

  // Opening it for changes fails while another command has done so.
  enum class Access : uint8_t { kRead, kChange };
  Result<> open(Access access);
  Result<std::string> ask(const std::vector<std::string>& words, NoticeCallback on_notice);

 private:
  void answer(uint64_t token, const Result<std::string>& text) override;
  bool notify(uint64_t token, const Notice& notice) override;
  std::set<std::string> images_in_use() const override { return {}; }
  void on_images_changed() override {}
  void on_image_warning(std::string_view, const std::string&) override {}

  port_linux::Machine& machine_;
  std::string directory_;
  std::unique_ptr<port_linux::PidFile> lock_;
  node::NodeImages images_;
  ImageControl control_{*this};
  NoticeCallback on_notice_;
  bool is_waiting_ = false;  // the machine runs until the answer comes
  std::optional<Result<std::string>> answer_;
};

}  // namespace coracle::control
