// SPDX-License-Identifier: GPL-2.0-or-later
// Replaces a private file on a lane. The job may outlive its listener, which then detaches it.
#pragma once

#include <string>
#include <utility>

#include "port/disk.h"

namespace coracle::port {

class SaveListener {
 public:
  virtual void on_saved(const Result<>& outcome) = 0;  // the job is destroyed afterwards

 protected:
  ~SaveListener() = default;
};

class SaveJob final : public Job {
 public:
  SaveJob(Disk& disk, std::string path, std::string text, SaveListener& listener)
      : disk_(disk),
        path_(std::move(path)),
        text_(std::move(text)),
        listener_(&listener) {}

  void run() override { outcome_ = disk_.replace_file(path_, text_, 0600); }
  void done() override {
    if (listener_ != nullptr) listener_->on_saved(outcome_);
  }
  void detach() { listener_ = nullptr; }

 private:
  Disk& disk_;
  const std::string path_;
  const std::string text_;
  SaveListener* listener_;
  Result<> outcome_;
};

}  // namespace coracle::port
