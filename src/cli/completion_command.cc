// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle completion`: scripts for bash, zsh and fish. Each is a fixed function, and tables that
// are generated from the commands and options.
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/separated.h"
#include "cli/cli.h"
#include "cli/command_table.h"

namespace coracle::cli {

namespace {

struct Candidate {
  std::string_view word;
  std::string_view description;
};

// What can follow the operands in `path`, such as "image load".
struct OperandPosition {
  std::string path;
  std::vector<Candidate> words = {};
  bool takes_file = false;
};

std::vector<OperandPosition> operand_positions() {
  std::vector<Candidate> commands;
  for (const Verb& verb : verbs())
    commands.push_back({verb.name, verb.summary});
  std::vector<OperandPosition> positions = {{"", commands}};
  for (const Verb& verb : verbs()) {
    OperandPosition first{std::string(verb.name)};
    for (const Form& form : verb.forms) {
      const bool takes_file = form.operands.starts_with("FILE");
      if (form.operands == "[COMMAND]") first.words = commands;
      if (form.subcommand.empty()) {
        first.takes_file = takes_file;
        continue;
      }
      first.words.push_back({form.subcommand, form.summary});
      if (takes_file) positions.push_back({join({verb.name, " ", form.subcommand}), {}, true});
    }
    if (first.takes_file || !first.words.empty()) positions.push_back(std::move(first));
  }
  return positions;
}

std::string spaced_choices(const Option& option) {
  return separated(choices(option), " ");
}

std::string backslashed(std::string_view text, std::string_view special) {
  std::string out;
  for (const char c : text) {
    if (special.find(c) != std::string_view::npos) out += '\\';
    out += c;
  }
  return out;
}

// One word for bash, zsh or fish: all three join adjacent quoted strings.
std::string shell_word(std::string_view text) {
  std::string out = "'";
  for (const char c : text)
    out += c == '\'' ? std::string("'\"'\"'") : std::string(1, c);
  return out + "'";
}

// bash splits words at = and :, so `--join=192.0.2.1:6443` arrives as five words.
constexpr std::string_view kBashStart = R"(# bash completion for coracle
_coracle() {
  local cur=${COMP_WORDS[COMP_CWORD]} operands='' option='' words='' files='' word i
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=${COMP_WORDS[i]}
    if [[ $word == [=:] ]]; then
      option=${option:-${COMP_WORDS[i - 1]}}
    elif [[ $option ]]; then
      option=
    elif [[ $word != -?* ]]; then
      operands+=${operands:+ }$word
    elif _coracle_takes_value "$word"; then
      option=$word
    fi
  done
  if [[ $cur == = ]]; then
    cur=
  elif [[ ! $option && $cur == -*=* ]]; then
    option=${cur%%=*} cur=${cur#*=}
  fi
  if [[ $option ]]; then
    _coracle_values "$option"
  elif [[ $cur == -* ]]; then
    _coracle_flags "${operands%% *}"
  else
    _coracle_operands "$operands"
  fi
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$cur"; [[ $files ]] && compgen "$files" -- "$cur")
  [[ ! $files ]] || compopt -o filenames 2> /dev/null
  return 0
}
)";

std::string bash_function(std::string_view name, std::string_view cases) {
  return join({"\n_coracle_", name, "() {\n  case $1 in\n", cases, "  esac\n}\n"});
}

std::string bash_script() {
  std::string takes_value;
  std::string values;
  for (const Option& option : options()) {
    if (option.type == OptionType::kSwitch) continue;
    std::string start = join({"    --", option.name});
    if (option.letter != 0) start += join({" | -", {&option.letter, 1}});
    takes_value += start + ") ;;\n";
    if (option.value == "FILE") values += start + ") files=-f ;;\n";
    if (option.value == "DIR") values += start + ") files=-d ;;\n";
    if (!choices(option).empty())
      values += join({start, ") words='", spaced_choices(option), "' ;;\n"});
  }
  std::string flags = "    '') words='--help --version' ;;\n";
  for (const Verb& verb : verbs()) {
    flags += join({"    ", verb.name, ") words='--help"});
    for (const Option* option : options_of(verb)) {
      flags += join({" --", option->name});
      if (option->letter != 0) flags += join({" -", {&option->letter, 1}});
    }
    flags += "' ;;\n";
  }
  std::string operands;
  for (const OperandPosition& position : operand_positions()) {
    const std::string words = separated(position.words, " ", &Candidate::word);
    operands += join({"    '", position.path, "') words='", words,
                      position.takes_file ? "' files=-f ;;\n" : "' ;;\n"});
  }
  return join({kBashStart, bash_function("takes_value", takes_value + "    *) return 1 ;;\n"),
               bash_function("values", values), bash_function("flags", flags),
               bash_function("operands", operands), "\ncomplete -F _coracle coracle\n"});
}

std::string zsh_option(const Option& option) {
  std::string spec = join({"[", backslashed(option.help, "[]"), "]"});
  if (option.type != OptionType::kSwitch) {
    spec += join({":", backslashed(option.value, ":"), ":"});
    if (option.value == "FILE") spec += "_files";
    if (option.value == "DIR") spec += "_files -/";
    if (!choices(option).empty()) spec += join({"(", spaced_choices(option), ")"});
  }
  std::string out = shell_word(join({option.type == OptionType::kList ? "*--" : "--", option.name,
                                     option.type == OptionType::kSwitch ? "" : "=", spec}));
  if (option.letter != 0) out += " " + shell_word(join({"-", {&option.letter, 1}, "+", spec}));
  return out;
}

constexpr std::string_view kZshEnd = R"(  esac
  _arguments $flags '--help[show the help of the command]' '*: :{_coracle_operands $verb ${line[1,-2]}}'
}

if [[ $funcstack[1] == _coracle ]]; then
  _coracle "$@"
else
  compdef _coracle coracle
fi
)";

std::string zsh_script() {
  std::string out =
      "#compdef coracle\n\n_coracle_operands() {\n  local -a candidates\n  local result=1\n  case "
      "\"$*\" in\n";
  for (const OperandPosition& position : operand_positions()) {
    out += join({"    '", position.path, "')\n"});
    for (const Candidate& candidate : position.words)
      out += join({"      candidates+=(",
                   shell_word(join({candidate.word, ":", candidate.description})), ")\n"});
    out += position.takes_file ? "      _files && result=0 ;;\n" : "      ;;\n";
  }
  out +=
      "  esac\n  (( $#candidates )) && _describe command candidates && result=0\n  return "
      "result\n}\n\n"
      "_coracle() {\n  local verb=$words[2]\n  local -a flags\n"
      "  if (( CURRENT == 2 )); then\n    _coracle_operands\n    return\n  fi\n"
      "  shift words\n  (( CURRENT-- ))\n  case $verb in\n";
  for (const Verb& verb : verbs()) {
    out += join({"    ", verb.name, ") flags=(\n"});
    for (const Option* option : options_of(verb))
      out += join({"      ", zsh_option(*option), "\n"});
    out += "    ) ;;\n";
  }
  return join({out, kZshEnd});
}

constexpr std::string_view kFishStart = R"(# fish completion for coracle
function _coracle_operands
    set -l is_value 1 # skips the name of the program
    for word in (commandline -opc)
        if test $is_value = 1
            set is_value 0
        else if contains -- $word $_coracle_value_flags
            set is_value 1
        else if not string match -qr -- '^-.' $word
            printf '%s\n' $word
        end
    end
end

function _coracle_after
    set -l operands (_coracle_operands)
    test "$operands" = "$argv"
end

function _coracle_command
    set -l operands (_coracle_operands)
    contains -- "$operands[1]" $argv
end

complete -c coracle -f
complete -c coracle -s h -l help -d 'show the help of the command'
)";

std::string fish_option(const Option& option) {
  std::string out = "complete -c coracle -n '_coracle_command";
  for (const Verb& verb : verbs()) {
    if (option.is_used_by(verb.options)) out += join({" ", verb.name});
  }
  out += join({"' -l ", option.name});
  if (option.letter != 0) out += join({" -s ", {&option.letter, 1}});
  if (option.type != OptionType::kSwitch) out += option.value == "FILE" ? " -r -F" : " -x";
  if (option.value == "DIR") out += " -a '(__fish_complete_directories)'";
  if (!choices(option).empty()) out += join({" -a '", spaced_choices(option), "'"});
  return join({out, " -d ", shell_word(option.help), "\n"});
}

std::string fish_script() {
  std::string out(kFishStart);
  for (const OperandPosition& position : operand_positions()) {
    const std::string start = join({"complete -c coracle -n '_coracle_after ", position.path, "'"});
    for (const Candidate& candidate : position.words)
      out += join({start, " -a ", candidate.word, " -d ", shell_word(candidate.description), "\n"});
    if (position.takes_file) out += start + " -F\n";
  }
  std::string value_flags = "set -g _coracle_value_flags";
  for (const Option& option : options()) {
    out += fish_option(option);
    if (option.type != OptionType::kSwitch) value_flags += join({" --", option.name});
    if (option.letter != 0) value_flags += join({" -", {&option.letter, 1}});
  }
  return join({out, value_flags, "\n"});
}

}  // namespace

Result<int> run_completion(const Arguments& arguments) {
  const std::string& shell = arguments.positional[0];
  print(shell == "bash" ? bash_script() : shell == "zsh" ? zsh_script() : fish_script());
  return 0;
}

}  // namespace coracle::cli
