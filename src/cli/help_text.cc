// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/help_text.h"

#include "base/bytes.h"

namespace coracle::cli {

namespace {

constexpr size_t kHelpColumns = 79;
constexpr size_t kCommandColumn = 18;
constexpr size_t kFormColumn = 20;
constexpr size_t kOptionColumn = 28;

// A term that is too long for its column gets a line of its own.
std::string definition(std::string_view term, std::string_view text, size_t column) {
  std::string lead = join({"  ", term});
  if (lead.size() + 2 > column)
    return join({lead, "\n", wrap(std::string(column, ' '), text, column)});
  lead.resize(column, ' ');
  return wrap(lead, text, column);
}

}  // namespace

std::string wrap(std::string lead, std::string_view text, size_t indent) {
  std::string out = std::move(lead);
  size_t line_start = 0;
  bool is_first = true;
  for (const std::string_view word : split(text, ' ')) {
    if (!is_first && out.size() - line_start + 1 + word.size() > kHelpColumns) {
      out += '\n';
      line_start = out.size();
      out.append(indent, ' ');
    } else if (!is_first) {
      out += ' ';
    }
    out += word;
    is_first = false;
  }
  return out + "\n";
}

std::string as_sentence(std::string_view phrase) {
  std::string sentence = join({phrase, "."});
  if (sentence[0] >= 'a' && sentence[0] <= 'z')
    sentence[0] = static_cast<char>(sentence[0] - 'a' + 'A');
  return sentence;
}

std::string flag_synopsis(const Option& option) {
  return join({option.letter == 0 ? "" : join({"-", {&option.letter, 1}, ", "}), "--", option.name,
               option.value.empty() ? "" : " ", option.value});
}

std::string option_summary(const Option& option) {
  if (option.type == OptionType::kList || option.accumulates)
    return join({option.help, " (repeatable)"});
  if (option.type != OptionType::kNumber) return std::string(option.help);
  return join({option.help, " (range ", std::to_string(option.least), " to ",
               std::to_string(option.most), ")"});
}

std::string option_description(const Option& option) {
  std::string text = as_sentence(option_summary(option));
  if (!option.otherwise.empty() || !option.computed_default.empty())
    text += join({" Default: ", option.otherwise, option.computed_default, "."});
  if (option.flag_only) text += " Flag only.";
  return text;
}

std::string command_overview() {
  std::string out =
      "Coracle: Kubernetes for small devices, in one binary.\n\n"
      "Usage: coracle COMMAND [OPTIONS]\n\n";
  for (const Verb& verb : verbs())
    out += definition(verb.name, verb.summary, kCommandColumn);
  return out + "\nRun `coracle COMMAND --help` for the options of a command.\n";
}

std::string command_help(const Verb& verb) {
  std::string out;
  std::string forms;
  for (const Form& form : verb.forms) {
    out += join({out.empty() ? "Usage: " : "       ", synopsis(verb, form),
                 verb.options == 0 ? "" : " [OPTIONS]", form.has_json ? " [-o json]\n" : "\n"});
    if (!form.summary.empty()) forms += definition(synopsis(form), form.summary, kFormColumn);
  }
  out += join({"\n", as_sentence(verb.summary), "\n", forms.empty() ? "" : "\n", forms});
  for (const std::string_view paragraph : split(verb.explanation, '\n')) {
    if (!paragraph.empty()) out += "\n" + wrap("", paragraph, 0);
  }
  if (verb.options != 0) out += "\nOptions:\n";
  const bool is_grouped = (verb.options & (kServer | kAgent)) != 0;  // The others have few options.
  std::string_view group;
  for (const Option* option : options_of(verb)) {
    if (is_grouped && group_of(*option) != group) out += join({"\n", group_of(*option), ":\n"});
    group = group_of(*option);
    out += definition(flag_synopsis(*option), option_description(*option), kOptionColumn);
  }
  if ((verb.options & kAllCommands) == 0) return out;
  return out + "\n" +
         wrap("",
              "Unless it is flag only, an option is also a key of the configuration file "
              "(data-dir) and an environment variable (CORACLE_DATA_DIR).",
              0);
}

}  // namespace coracle::cli
