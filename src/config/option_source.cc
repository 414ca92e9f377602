// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/option_source.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "config/k3s_options.h"

namespace coracle {

namespace {

// Two ways to say one thing: the later source wins, whichever of them it uses.
constexpr std::pair<std::string_view, std::string_view> kAlternatives[] = {{"token", "token-file"},
                                                                           {"token-file", "token"}};

Error invalid_value(const Option& option, std::string_view value, std::string_view expected) {
  return fail(Code::kBadRequest,
              join({option.name, ": invalid value \"", value, "\": expected ", expected}));
}

Result<> assign_number(Config& config, const Option& option, std::string_view value) {
  const auto number = parse_signed(value);
  if (!number || *number < option.least || *number > option.most) {
    return invalid_value(option, value,
                         join({"a number from ", std::to_string(option.least), " to ",
                               std::to_string(option.most)}));
  }
  config.*option.number = *number;
  return {};
}

Result<> assign_text(Config& config, const Option& option, std::string_view value) {
  // A value from a file is checked by the command that uses it, so that it stops no other.
  if (option.flag_only && !choices(option).empty() && !has_word(option.value, '|', value))
    return invalid_value(option, value, option.value);
  std::string& text = config.*option.text;
  text = option.accumulates && !text.empty() ? join({text, ",", value}) : std::string(value);
  return {};
}

}  // namespace

const Option* find_option(std::string_view name) {
  const auto all = options();
  const auto found = std::ranges::find(all, name, &Option::name);
  return found == all.end() ? nullptr : &*found;
}

Error unknown_option(std::string_view what, std::string_view name) {
  if (const std::string_view answer = answer_to_k3s_option(name); !answer.empty())
    return fail(Code::kBadRequest,
                join({"unknown ", what, " \"", name, "\", which is an option of k3s: ", answer}));
  std::vector<std::string_view> known;
  for (const Option& option : options())
    known.push_back(option.name);
  return fail(Code::kBadRequest,
              join({"unknown ", what, " \"", name, "\"", suggestion(name, known)}));
}

bool is_repeatable(const Option& option) {
  return option.type == OptionType::kList || option.accumulates;
}

bool OptionSource::has(std::string_view name) const {
  return std::ranges::any_of(given_, [&](const Option* each) { return each->name == name; });
}

void OptionSource::replace_earlier(const Option& option) {
  if (has(option.name)) return;
  given_.push_back(&option);
  config_.given.push_back(option.name);
  if (option.type == OptionType::kList) (config_.*option.list).clear();
  if (option.accumulates) (config_.*option.text).clear();
  for (const auto& [name, other] : kAlternatives) {
    if (name == option.name && !has(other)) (config_.*find_option(other)->text).clear();
  }
}

Result<> OptionSource::set(const Option& option, std::string_view value) {
  replace_earlier(option);
  switch (option.type) {
    case OptionType::kText:
      return assign_text(config_, option, value);
    case OptionType::kNumber:
      return assign_number(config_, option, value);
    case OptionType::kList:
      (config_.*option.list).emplace_back(value);
      return {};
    case OptionType::kSwitch:
      if (value != "true" && value != "false") return invalid_value(option, value, "true or false");
      config_.*option.on = value == "true";
      return {};
  }
  return {};
}

Result<> OptionSource::set_comma_separated(const Option& option, std::string_view values) {
  if (option.type != OptionType::kList) return set(option, values);
  replace_earlier(option);
  for (const std::string_view value : split(values, ',')) {
    if (!value.empty()) TRY(set(option, value));
  }
  return {};
}

}  // namespace coracle
