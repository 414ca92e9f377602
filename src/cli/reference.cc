// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/reference.h"

#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "cli/command_table.h"
#include "cli/help_text.h"
#include "config/release.h"

namespace coracle::cli {

namespace {

// These texts are Markdown that uses only backticks, so that both pages can contain them.
constexpr std::string_view kPrecedence =
    "Each option is read from these sources, and a later one overrides an earlier one: the "
    "default, "
    "`/etc/coracle/config.yaml` (or the file named by `--config`), the files "
    "`config.yaml.d/*.yaml` next to it in the order of their names, "
    "`/boot/coracle.yaml`, the words `coracle.KEY=VALUE` of the kernel command line, "
    "the environment, and the command line.";
constexpr std::string_view kSyntax =
    "The key in a file is the flag without its leading dashes. The environment variable is the key "
    "in upper case, with underscores and the prefix `CORACLE_`. "
    "A repeatable option is a YAML list in a file and a comma-separated list in the environment "
    "and on the kernel command line; "
    "each source replaces the whole list, but a key that ends with `+` adds to it. "
    "An unknown flag is an error. An unknown key is an error at the first start of a device and in "
    "`coracle check`; "
    "later it is a warning and an Event. The daemon reads its configuration only when it starts.";
constexpr std::string_view kExitStatus =
    "The exit status is 0 on success, 1 if the operation failed, and 2 if the command line or the "
    "configuration is invalid.";
constexpr std::string_view kJsonOutput =
    "With `-o json`, a command prints one JSON object on standard output and any error on standard "
    "error. "
    "A list is in the member `items`, times are in RFC 3339 format, and a value that is unknown or "
    "unlimited is null.";

constexpr std::pair<std::string_view, std::string_view> kManFiles[] = {
    {"/etc/coracle/config.yaml", "The configuration file."},
    {"/boot/coracle.yaml", "The provisioning file of this device."},
    {kDefaultRegistriesFile, "Registry mirrors, credentials and TLS settings."},
    {"/var/lib/coracle", "The data directory: cluster state, keys, images and Pod data."},
    {"/var/lib/coracle/admin.kubeconfig", "The kubeconfig of the administrator."},
    {"/run/coracle/coracle.sock", "The control socket of the running daemon."},
};

// Text in backticks becomes bold.
std::string roff_escaped(std::string_view text) {
  std::string out;
  bool is_bold = false;
  for (const char c : text) {
    if (c == '`') {
      is_bold = !is_bold;
      out += is_bold ? "\\fB" : "\\fR";
    } else if (c == '-') {
      out += "\\-";
    } else if (c == '\\') {
      out += "\\e";
    } else if (c == '\'') {
      out += "\\(aq";
    } else {
      out += c;
    }
  }
  return out;
}

std::string roff_text(std::string_view text) {
  std::string out = wrap("", roff_escaped(text), 0);
  // A line that starts with a period would be a request.
  for (size_t at = 0; at < out.size(); at = out.find('\n', at) + 1) {
    if (out[at] == '.') out.insert(at, "\\&");
  }
  return out;
}

std::string roff_item(std::string_view term, std::string_view text) {
  return join({".TP\n\\fB", roff_escaped(term), "\\fR\n", roff_text(text)});
}

std::string command_names(const Option& option) {
  std::string names;
  for (const Verb& verb : verbs()) {
    if (option.is_used_by(verb.options)) names += join({names.empty() ? "" : ", ", verb.name});
  }
  return names;
}

std::string man_command(const Verb& verb) {
  std::string out = join({".SS ", verb.name, "\n"});
  for (const Form& form : verb.forms) {
    out += roff_item(synopsis(verb, form) + (form.has_json ? " [-o json]" : ""),
                     as_sentence(form.summary.empty() ? verb.summary : form.summary));
  }
  for (const std::string_view paragraph : split(verb.explanation, '\n')) {
    if (!paragraph.empty()) out += ".PP\n" + roff_text(paragraph);
  }
  return out;
}

// A table cell. Inside backticks only the column separator is special.
std::string markdown_cell(std::string_view text) {
  std::string out = " ";
  bool is_code = false;
  for (const char c : text) {
    if (c == '`') is_code = !is_code;
    if (c == '|' || (!is_code && (c == '<' || c == '*'))) out += '\\';
    out += c;
  }
  return out + (text.empty() ? "|" : " |");
}

std::string scope_of(const Option& option) {
  const bool for_servers = option.is_used_by(kServer);
  const bool for_agents = option.is_used_by(kAgent);
  if (for_servers) return for_agents || option.flag_only ? "" : " Servers only.";
  if (option.commands == kAgent) return " Agents only.";
  const bool is_common = option.is_used_by(kApiCommand | kDeviceCommand | kListingCommand);
  return is_common ? "" : join({" Commands: ", command_names(option), "."});
}

// A remark that all options of a group share is written once, above their table.
std::string markdown_group(std::string_view heading) {
  std::vector<std::string> rows;
  for (const Option& option : options()) {
    if (group_of(option) != heading) continue;
    rows.push_back(join({"|", markdown_cell(join({"`", flag_synopsis(option), "`"})),
                         markdown_cell(option_description(option) + scope_of(option)), "\n"}));
  }
  std::string out = join({"\n## ", heading, "\n\n"});
  for (const std::string_view remark : {" Servers only.", " Flag only."}) {
    const auto lacks_it = [&](const std::string& row) {
      return row.find(remark) == std::string::npos;
    };
    if (std::ranges::any_of(rows, lacks_it)) continue;
    out += join({remark.substr(1), "\n\n"});
    for (std::string& row : rows)
      row.erase(row.find(remark), remark.size());
  }
  out += "| Option | Description |\n|---|---|\n";
  for (const std::string& row : rows)
    out += row;
  return out;
}

}  // namespace

std::string man_page() {
  std::string out = join({".TH CORACLE 1 ", kSource.date.substr(0, sizeof "2006-01-02" - 1),
                          " \"Coracle ", kRelease.version, "\" \"Coracle Manual\"\n"});
  out +=
      ".nh\n.ad l\n"
      ".SH NAME\ncoracle \\- Kubernetes for small devices, in one binary\n"
      ".SH SYNOPSIS\n.B coracle\n.I COMMAND\n.RI [ OPTIONS ]\n"
      ".SH DESCRIPTION\n";
  out += roff_text(
      "`coracle server` runs the Kubernetes control plane and a node agent in one process, and "
      "`coracle agent` runs a worker node. The other commands administer the cluster or this node. "
      "Workloads are managed with `kubectl`.");
  out += ".SH COMMANDS\n";
  for (const Verb& verb : verbs())
    out += man_command(verb);
  out += ".SH OPTIONS\n" + roff_item("-h, --help", "Show the help of the command.");
  for (const Option& option : options()) {
    if (!option.heading.empty()) out += join({".SS ", option.heading, "\n"});
    out += roff_item(flag_synopsis(option), option_description(option));
    out += ".br\n" + roff_text(join({"Commands: ", command_names(option), "."}));
  }
  out += join({".SH CONFIGURATION\n", roff_text(kPrecedence), ".PP\n", roff_text(kSyntax),
               ".SH JSON OUTPUT\n", roff_text(kJsonOutput), ".SH FILES\n"});
  for (const auto& [path, purpose] : kManFiles)
    out += roff_item(path, purpose);
  return join({out, ".SH EXIT STATUS\n", roff_text(kExitStatus),
               ".SH SEE ALSO\n.BR crun (1),\n.BR kubectl (1)\n"});
}

std::string configuration_page() {
  std::string out =
      join({"<!-- Generated by `coracle help --format markdown` from src/config/option_table.cc. "
            "Do not edit. -->\n"
            "# Configuration\n\n",
            wrap("", kPrecedence, 0), "\n", wrap("", kSyntax, 0)});
  out +=
      "\n```yaml\n# /etc/coracle/config.yaml\n"
      "node-name: gateway-1\n"
      "tls-san:\n  - gateway-1.example.net\n"
      "backup-interval: 6h\n```\n\n"
      "A *flag only* cannot be set in a file or the environment. A\n"
      "[cluster setting](nodes.md#cluster-settings) is given to one server and applies to all.\n";
  for (const Option& option : options()) {
    if (!option.heading.empty()) out += markdown_group(option.heading);
  }
  out += join({"\n## Commands\n\n", wrap("", kExitStatus, 0), "\n", wrap("", kJsonOutput, 0),
               "\n| Command | Description | `-o json` |\n|---|---|---|\n"});
  for (const Verb& verb : verbs()) {
    for (const Form& form : verb.forms) {
      out += join({"|", markdown_cell(join({"`", synopsis(verb, form), "`"})),
                   markdown_cell(as_sentence(form.summary.empty() ? verb.summary : form.summary)),
                   markdown_cell(form.has_json ? "yes" : ""), "\n"});
    }
  }
  return out;
}

}  // namespace coracle::cli
