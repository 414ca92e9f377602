// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include <pthread.h>

#include "port/runtime.h"

namespace coracle::port_linux {

// Reads the features from `crun --version`. That blocks for a moment, at the first call and after
// the file was replaced. Several threads may call it.
class Crun final : public port::Runtime {
 public:
  explicit Crun(std::string path) : path_(std::move(path)) {}  // empty: crun in PATH
  Result<port::RuntimeFeatures> features() override;

 private:
  const std::string path_;
  pthread_mutex_t mutex_ = PTHREAD_MUTEX_INITIALIZER;  // guards what follows
  std::string asked_file_;                             // its name, inode, size and time
  port::RuntimeFeatures features_;
};

}  // namespace coracle::port_linux
