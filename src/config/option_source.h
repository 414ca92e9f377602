// SPDX-License-Identifier: GPL-2.0-or-later
// One source of options: a file, the kernel command line, the environment or the flags. It writes
// into a Config, over what earlier sources have set.
#pragma once

#include <string_view>
#include <vector>

#include "base/result.h"
#include "config/config.h"

namespace coracle {

const Option* find_option(std::string_view name);
// `what` is "key" or "flag". The message has a suggestion, or the answer to an option of k3s.
Error unknown_option(std::string_view what, std::string_view name);
bool is_repeatable(const Option& option);

class OptionSource {
 public:
  explicit OptionSource(Config& config) : config_(config) {}

  // The first value of a repeatable option replaces those of earlier sources; further ones add.
  Result<> set(const Option& option, std::string_view value);
  Result<> set_comma_separated(const Option& option, std::string_view values);
  void replace_earlier(const Option& option);  // with an empty list, until set() adds to it
  void keep_earlier(const Option& option) { given_.push_back(&option); }

 private:
  bool has(std::string_view name) const;

  Config& config_;
  std::vector<const Option*> given_;
};

}  // namespace coracle
