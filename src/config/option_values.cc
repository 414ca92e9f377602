// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/option_values.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/separated.h"

namespace coracle {

bool is_given(const Config& config, std::string_view option) {
  return std::ranges::find(config.given, option) != config.given.end();
}

std::vector<std::string> option_values(const Config& config, const Option& option) {
  if (option.type == OptionType::kList) return config.*option.list;
  if (option.type == OptionType::kText) return {config.*option.text};
  if (option.type == OptionType::kNumber) return {std::to_string(config.*option.number)};
  return {config.*option.on ? "true" : "false"};
}

std::string public_value(const Config& config, const Option& option) {
  for (const std::string_view suffix : {"token", "-key", "-proxy", "-arg"}) {
    if (option.name.ends_with(suffix) && option.type != OptionType::kSwitch)
      return std::string(kHiddenValue);
  }
  return separated(option_values(config, option), ",");
}

}  // namespace coracle
