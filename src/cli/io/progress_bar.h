// SPDX-License-Identifier: GPL-2.0-or-later
// Shows the notices of a long command on standard error: warnings always, and a progress bar if it
// is a terminal.
#pragma once

#include <string>

#include "control/control.h"

namespace coracle::cli {

class ProgressBar final {
 public:
  ProgressBar();
  ~ProgressBar() { erase(); }
  ProgressBar(const ProgressBar&) = delete;
  ProgressBar& operator=(const ProgressBar&) = delete;

  void on_notice(const control::Notice& notice);
  void show_bytes(uint64_t done, uint64_t total);  // redraws once a MiB; `total` is 0 if unknown
  void erase();

 private:
  uint64_t shown_mebibytes_ = 0;
  bool is_terminal_;
  bool is_shown_ = false;
};

}  // namespace coracle::cli
