// SPDX-License-Identifier: GPL-2.0-or-later
// Every command, one row each. The check of the operands, the help, the man page and the shell
// completions are derived from these rows.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "config/config.h"

namespace coracle::cli {

// One way to invoke a command.
struct Form {
  std::string_view subcommand = {};  // empty: the operands follow the command itself
  // "NAME", "[NAME]" or "[USER [GROUP...]]". Shells complete FILE and [COMMAND].
  std::string_view operands = {};
  std::string_view summary = {};  // empty if the command has no other form
  bool has_json = false;
  bool is_local = false;  // although the command's other forms work through the API
};

struct Verb {
  std::string_view name;
  std::span<const Form> forms;
  std::string_view summary;
  std::string_view explanation;  // one paragraph per line
  uint32_t options = 0;          // of Commands: selects rows of the option table
  Result<int> (*run)(const Arguments& arguments) = nullptr;  // the exit code; null: a daemon
};

std::span<const Verb> verbs();
const Verb* find_verb(std::string_view name);
// Null if no form takes these operands.
const Form* find_form(const Verb& verb, std::span<const std::string> operands);
std::vector<const Option*> options_of(const Verb& verb);

std::string synopsis(const Form& form);                    // "remove NAME"
std::string synopsis(const Verb& verb, const Form& form);  // "coracle member remove NAME"

Error unknown_command(std::string_view name);
Error usage_error(const Verb& verb, std::span<const std::string> operands);

}  // namespace coracle::cli
