// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cli.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <vector>

#include "base/bytes.h"
#include "config/release.h"
#include "port/linux/machine.h"

namespace coracle::cli {

namespace {

constexpr int kEndedByClosedPipe = 128 + 13;  // as shells count SIGPIPE

Result<int> run_version(const Arguments&) {
  print(join({"coracle ", kRelease.version, " (Kubernetes API v1.36)\n"}));
  return 0;
}

Result<int> run_help(const Arguments& arguments);

constexpr Verb kVerbs[] = {
    {"server", "", "run a server: store, API, scheduler, controllers and node agent",
     "Runs in the foreground until SIGTERM or SIGINT. Pods go on when it ends, and are adopted "
     "when it starts again.",
     kServer, 0, 0, nullptr},
    {"agent", "", "run an agent: a node that joins a cluster of servers",
     "The first time it needs --join and --token (`coracle token create` on a server prints one). "
     "Later it knows its servers and needs neither.\n"
     "Runs in the foreground until SIGTERM or SIGINT. Pods go on when it ends, also while no "
     "server "
     "can be reached.",
     kAgent, 0, 0, nullptr},
    {"member", "list | remove NAME | promote NAME", "show and change the servers of the cluster",
     "Ask any server; the order is carried to the leader.", kMember, 1, 2, run_member},
    {"leader", "transfer [NAME]", "let another server lead", "", kMember, 1, 2, run_leader},
    {"secrets", "rotate", "seal the cluster's Secrets with a new key",
     "The keys are in pki/secrets.key below the data directory.", kMember, 1, 1, run_secrets},
    {"backup", "FILE | verify FILE", "save a snapshot of the cluster state to FILE, or check one",
     "Asks the server on this machine, which may be without quorum; work goes on meanwhile. "
     "Secrets, CAs and signing keys in it are encrypted with pki/secrets.key of the data "
     "directory: keep a copy of that file in another place. verify needs no server.",
     kMember | kBackupCommand, 1, 2, run_backup},
    {"restore", "FILE", "make a cluster of one server from a backup",
     "For the data directory of a server that does not run and has no store. Needs the backup and "
     "its secrets.key, nothing else. Former servers stop when they meet the restored one.",
     kServer | kBackupCommand, 1, 1, run_restore},
    {"token", "create | list | revoke ID", "make and end the tokens that devices join with",
     "create prints one line for --token (or a QR code). Runs on a server.", kToken, 1, 2,
     run_token},
    {"kubeconfig", "[--user USER [--group GROUP]... | USER [GROUP...]]", "print a kubeconfig",
     "Without a user, the administrator's. Its certificate is signed by the CA in the data "
     "directory, and `coracle credential` lists and revokes it.",
     kKubeconfig, 0, 16, run_kubeconfig},
    {"credential", "list | revoke ID | revoke USER", "list and revoke the certificates of people",
     "revoke USER also ends the certificates that are not listed, such as those of an older "
     "release. After `revoke admin` each server writes a new admin kubeconfig.",
     kMember | kNodeCommand, 1, 2, run_credential},
    {"node", "revoke NAME", "end the access of a lost device",
     "Ends its certificate, its open connections, the tokens of its Pods and the token that it "
     "joined with. Runs on a server.",
     kMember | kNodeCommand, 2, 2, run_node},
    {"certificate", "rotate-ca [--finish] | status", "replace the CAs and the ServiceAccount key",
     "rotate-ca deletes all join tokens and begins an overlap in which old and new credentials "
     "work. --finish ends it. No Pod restarts. Runs on a server.",
     kMember | kCertificateCommand, 1, 1, run_certificate},
    {"image", kImageUsage, "manage the images in the node's flash",
     "pull    download an image from its registry; an interrupted pull resumes\n"
     "load    read a docker archive or an OCI layout: a tar file (plain, gzip or zstd), a "
     "directory, or - for standard input\n"
     "ls      list name, ID, size, source and digest\n"
     "rm      remove a name, and the image with its last one\n"
     "prune   remove the pulled images that no Pod uses, and unfinished downloads\n"
     "unpack  like load, but into --firmware-dir, when a root file system is built\n"
     "\n"
     "rm and prune need the running daemon; the others work with and without it. While it "
     "runs, its own options apply, such as --private-registry.",
     kImage, 1, 2, run_image},
    {"status", "", "show the node and its Pods at a glance",
     "Asks the running server; needs no kubectl.", kStatus, 0, 0, run_status},
    {"check", "", "try the kernel features that Coracle needs",
     "Tries each feature by using it, and names the Kconfig symbol of what is missing. Exit code 1 "
     "if a needed one is.",
     kCheck, 0, 0, run_check},
    {"stop", "", "stop the daemon and all Pods of this node",
     "Leaves no process, namespace, mount, link, rule or route behind. The data directory stays.",
     kStop, 0, 0, run_stop},
    {"version", "", "print the version", "", 0, 0, 0, run_version},
    {"help", "[COMMAND]", "explain a command", "", 0, 0, 1, run_help},
};

std::string overview() {
  std::string out =
      "Coracle: Kubernetes for small devices, in one binary.\n\nUsage: coracle COMMAND "
      "[OPTIONS]\n\n";
  for (const Verb& verb : kVerbs)
    out += join({"  ", control::cell(verb.name, 13), verb.summary, "\n"});
  out += "\n`coracle COMMAND --help` explains a command and its options.\n";
  return out;
}

std::string explain(const Verb& verb) {
  std::string out = join({"Usage: coracle ", verb.name, verb.usage.empty() ? "" : " ", verb.usage,
                          verb.options == 0 ? "" : " [OPTIONS]", "\n\n", verb.summary, "\n"});
  if (!verb.explanation.empty()) out += join({"\n", verb.explanation, "\n"});
  if (verb.options != 0)
    out += "\nOptions (also keys of the config file, and CORACLE_* in the environment):\n";
  for (const Option& option : options()) {
    if ((option.commands & verb.options) == 0) continue;
    out += join({"  --", control::cell(option.name, 20), option.help});
    if (!option.otherwise.empty()) out += join({" [", option.otherwise, "]"});
    out += "\n";
  }
  return out;
}

const Verb* find_verb(std::string_view name) {
  for (const Verb& verb : kVerbs) {
    if (verb.name == name) return &verb;
  }
  return nullptr;
}

// Pods and their shims have other working directories than the daemon. Nothing at all, as from a
// variable that was never set, would be the root of the file system.
Result<> settle_directories(port::Disk& disk, Config& config) {
  if (config.data_dir.empty() || config.run_dir.empty())
    return fail(Code::kBadRequest, "data-dir and run-dir must not be empty");
  config.data_dir = TRY(absolute_path(disk, config.data_dir));
  config.run_dir = TRY(absolute_path(disk, config.run_dir));
  if (!config.firmware_dir.empty())
    config.firmware_dir = TRY(absolute_path(disk, config.firmware_dir));
  if (!config.backup_dir.empty()) config.backup_dir = TRY(absolute_path(disk, config.backup_dir));
  return {};
}

int wrong_verb(std::string_view name) {
  std::vector<std::string_view> known;
  for (const Verb& verb : kVerbs)
    known.push_back(verb.name);
  print_error(join({"coracle: unknown command \"", name, "\"", suggestion(name, known), "\n"}));
  return 2;
}

Result<int> run_help(const Arguments& arguments) {
  if (arguments.positional.empty()) {
    print(overview());
    return 0;
  }
  const Verb* verb = find_verb(arguments.positional[0]);
  if (verb == nullptr) return wrong_verb(arguments.positional[0]);
  print(explain(*verb));
  return 0;
}

Result<int> run_verb(const Verb& verb,
                     std::span<const std::string> rest,
                     Environment environment,
                     RunDaemon run_daemon) {
  if (std::ranges::find(rest, "--help") != rest.end() ||
      std::ranges::find(rest, "-h") != rest.end()) {
    print(explain(verb));
    return 0;
  }
  Arguments arguments;
  {
    port_linux::Machine machine;  // only its disk: daemonizing and threads come later
    arguments = TRY(read_arguments(rest, verb.options, environment, machine.disk()));
    TRY(settle_directories(machine.disk(), arguments.config));
  }
  if (arguments.positional.size() < verb.positional_least ||
      arguments.positional.size() > verb.positional_most) {
    return fail(Code::kBadRequest, join({"usage: coracle ", verb.name, " ", verb.usage}));
  }
  return verb.run != nullptr ? verb.run(arguments) : run_daemon(verb.name, arguments.config);
}

// Why standard output has not taken all that was printed; 0: it has.
int output_error() {
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return 0;
  static_cast<void>(std::fputc('\n', stdout));  // what failed before fails again, and says why
  return std::fflush(stdout) == 0 ? EIO : errno;
}

}  // namespace

Result<std::string> absolute_path(port::Disk& disk, const std::string& path) {
  if (path.starts_with('/')) return path;
  const auto self = TRY(disk.tree("/proc/self"));
  return join({TRY(self->read_link("cwd")), "/", path});
}

std::span<const Verb> verbs() {
  return kVerbs;
}

int run_command_line(std::span<const std::string> arguments,
                     Environment environment,
                     RunDaemon run_daemon) {
  if (arguments.empty() || arguments[0] == "--help" || arguments[0] == "-h") {
    print(overview());
    return arguments.empty() ? 2 : 0;
  }
  const Verb* verb =
      find_verb(arguments[0] == "--version" ? "version" : std::string_view(arguments[0]));
  if (verb == nullptr) return wrong_verb(arguments[0]);
  Result<int> code = run_verb(*verb, arguments.subspan(1), environment, run_daemon);
  // A kubeconfig or token that a full disk cut off must not pass for a whole one. `head`, which has
  // seen enough, is told nothing: SIGPIPE would end us so, but machines ignore it for their
  // sockets.
  const int lost = code ? output_error() : 0;
  if (lost == EPIPE) return kEndedByClosedPipe;
  if (lost != 0) code = fail(Code::kIo, "standard output could not be written");
  if (code) return *code;
  print_error(join({"coracle ", verb->name, ": ", code.error().message, "\n"}));
  return code.error().code == Code::kBadRequest ? 2 : 1;
}

void print(std::string_view text) {
  static_cast<void>(std::fwrite(text.data(), 1, text.size(), stdout));
}
void print_error(std::string_view text) {
  static_cast<void>(std::fwrite(text.data(), 1, text.size(), stderr));
}

}  // namespace coracle::cli
