// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/command_table.h"

#include <algorithm>

#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/supervisor_command.h"
#include "network/cli/commands.h"
#include "update/cli/commands.h"

namespace coracle::cli {

namespace {

constexpr bool kHasJson = true;
constexpr bool kIsLocal = true;
constexpr uint32_t kRemote = kApiCommand | kDeviceCommand;

constexpr Form kNoOperands[] = {{}};
constexpr Form kReportForms[] = {{.has_json = true}};
constexpr Form kMemberForms[] = {
    {"list", "", "list the servers with their roles and replication state", kHasJson},
    {"remove", "NAME", "remove a server from the cluster"},
    {"promote", "NAME", "make a learner a voting member"},
};
constexpr Form kLeaderForms[] = {
    {"transfer", "[NAME]", "make NAME, or any other voter, the leader"}};
constexpr Form kSecretsForms[] = {
    {"rotate", "", "create a new key and encrypt Secrets with it"},
    {"export", "", "print secrets.key, which decrypts backups"},
};
constexpr Form kBackupForms[] = {
    {"", "FILE", "save a snapshot of the cluster state to FILE; - is standard output"},
    {"now", "[CLAIM]", "back up CLAIM, or the state and all labelled claims, to the repository"},
    {"list", "[CLAIM|PLACE]", "list the backups in the repository", kHasJson},
    {"verify", "FILE|ID|PLACE",
     "read a whole backup, and check that it is intact; the ID latest means the newest ones, and "
     "-o needs a FILE",
     kHasJson},
    {"restore", "CLAIM [PLACE] [ID]", "replace the files of a claim with those of a backup"},
    {"delete", "ID", "delete one backup from the repository"},
};
constexpr Form kCheckForms[] = {
    {"", "", "test the kernel, the data disk and the container runtime", kHasJson},
    {"container", "", "only start a container, as the daemon does before it is healthy"},
};
constexpr Form kNetworkForms[] = {
    {"check", "", "test the paths to all other nodes, a Service and DNS", kHasJson}};
constexpr Form kSupportBundleForms[] = {{"", "[FILE]"}};
constexpr Form kRestoreForms[] = {{"", "FILE|PLACE [ID]"}};
constexpr Form kTokenForms[] = {
    {"create", "", "create a join token and print it"},
    {"list", "", "list the join tokens, without their secrets", kHasJson},
    {"revoke", "ID", "delete a join token"},
};
constexpr Form kKubeconfigForms[] = {{"", "[USER [GROUP...]]"}};
constexpr Form kCredentialForms[] = {
    {"list", "", "list the client certificates issued to users", kHasJson},
    {"revoke", "ID|USER", "revoke one certificate, or all of a user"},
};
constexpr Form kNodeForms[] = {
    {"retire", "NAME", "drain a device, take it out of the cluster, and have it erase itself"},
    {"revoke", "NAME", "revoke the credentials of a lost node"},
    {"prepare-reboot", "", "succeed only if this device may reboot now"},
    {"cancel-reboot", "[NAME]", "release the reboot lock of this server, or of NAME"},
};
constexpr Form kCertificateForms[] = {
    {"rotate-ca", "", "start a CA rotation, or complete it with --finish"},
    {"status", "", "show the phase of the rotation and the trusted CAs", kHasJson},
};
constexpr Form kImageForms[] = {
    {"pull", "NAME", "download an image; an interrupted pull resumes"},
    {"load", "FILE", "import a Docker archive or an OCI layout"},
    {"ls", "", "list name, ID, size, source and digest of each image", kHasJson},
    {"rm", "NAME", "remove a name, and the image if it has no other"},
    {"prune", "", "remove unused pulled images and unfinished downloads"},
    {"unpack", "FILE", "import into --firmware-dir, for a root file system", !kHasJson, kIsLocal},
};
constexpr Form kVolumeForms[] = {
    {"ls", "", "list the claims with their nodes and state", kHasJson},
    {"export", "CLAIM FILE", "write the files of a claim to a tar archive"},
    {"import", "CLAIM FILE", "replace the files of a claim with those of an archive"},
    {"move", "CLAIM", "move a claim and its Pods to the node that --to names"},
    {"kept", "", "list the data that nodes keep of deleted and replaced claims", kHasJson},
    {"recover", "CLAIM [ID]", "bring kept data back into a claim, by default its newest"},
    {"discard", "ID", "delete kept data now"},
};
constexpr Form kUpdateForms[] = {
    {"status", "[PLAN]", "show the progress of firmware updates", kHasJson}};
constexpr Form kSupervisorForms[] = {
    {"start", "[ROLE]", "run the daemon in the background, and wait up to 10 s until it is ready"},
    {"stop", "", "stop the daemon and the supervisor; Pods keep running"},
    {"status", "", "print the state; exit with 0 if ready, 1 if not ready, 3 if stopped"},
};
constexpr Form kCompletionForms[] = {
    {"bash", "", "print the script for bash"},
    {"zsh", "", "print the script for zsh"},
    {"fish", "", "print the script for fish"},
};
constexpr Form kHelpForms[] = {{"", "[COMMAND]"}};

constexpr Verb kVerbs[] = {
    {"start", kNoOperands, "run a server or an agent, as the option role says",
     "Without a role, it runs an agent on a device that has joined as one, and otherwise a server. "
     "With role, join, token and node-label in /boot/coracle.yaml, one image serves a whole fleet.",
     kServer | kAgent, nullptr},
    {"server", kNoOperands, "run a server: the control plane and a node agent",
     "Runs in the foreground until SIGTERM or SIGINT. Pods keep running when it exits, and it "
     "adopts them when it starts again.",
     kServer, nullptr},
    {"agent", kNoOperands, "run a worker node that joins a cluster",
     "The first start needs --join and --token; `coracle token create` on a server prints a token. "
     "Later starts need neither.\n"
     "Runs in the foreground until SIGTERM or SIGINT. Pods keep running when it exits, and while "
     "no server is reachable.",
     kAgent, nullptr},
    {"member", kMemberForms, "list, remove and promote the servers of the cluster",
     "Changes are forwarded to the leader.", kMember | kListingCommand | kRemote, run_member},
    {"network", kNetworkForms, "test the Pod network with real packets", "",
     kMember | kListingCommand | kRemote, run_network},
    {"leader", kLeaderForms, "transfer leadership to another server", "", kMember | kRemote,
     run_leader},
    {"secrets", kSecretsForms, "rotate or export the key that encrypts Secrets",
     "The keys are in <data-dir>/pki/secrets.key.", kMember | kRemote, run_secrets},
    {"backup", kBackupForms, "take, list, verify and restore backups",
     "With FILE, a server writes its state while it keeps serving requests, with or without "
     "quorum. "
     "Secrets, CAs and signing keys in it are encrypted with <data-dir>/pki/secrets.key: keep a "
     "copy of that file elsewhere.\n"
     "The other forms work on the cluster's repository, which etcd-s3 or backup-repository names. "
     "They run on a server, so no data pass through this machine.\n"
     "PLACE is s3://BUCKET/FOLDER or a directory, for another repository. With FILE or PLACE, "
     "`verify` "
     "and `list` need no running server.",
     kMember | kBackupCommand | kClaimBackupCommand | kListingCommand | kRemote, run_backup},
    {"restore", kRestoreForms, "create a one-server cluster from a backup",
     "The server must be stopped and its data directory must contain no store. Only the backup and "
     "its secrets.key are needed. Former servers stop when they connect to the restored one; while "
     "they have a quorum, it starts only with --force.\n"
     "PLACE is s3://BUCKET/FOLDER or a directory of backups. Without an ID, the newest one is "
     "restored.",
     kServer | kBackupCommand, run_restore},
    {"token", kTokenForms, "create, list and revoke join tokens",
     "`create` prints one line, the value for --token.", kToken | kListingCommand | kRemote,
     run_token},
    {"kubeconfig", kKubeconfigForms, "print a kubeconfig with a new client certificate",
     "Name the user and groups with --user and --group, or as operands. Without a user, the "
     "kubeconfig is for the administrator. The CA in the data directory signs the certificate; "
     "`coracle credential` lists and revokes it.",
     kKubeconfig | kRemote, run_kubeconfig},
    {"credential", kCredentialForms, "list and revoke the client certificates of users",
     "`revoke USER` also revokes certificates that are not listed, such as those issued by an "
     "older release. After `revoke admin`, each server writes a new admin kubeconfig.",
     kMember | kNodeCommand | kListingCommand | kRemote, run_credential},
    {"node", kNodeForms, "retire a device, revoke its access, or prepare its reboot",
     "`retire` refuses if it would cost the quorum or the only copy of a claim. It ends by saying "
     "what is left on the device.\n"
     "`revoke` revokes the node's certificate, the tokens of its Pods and the token that it joined "
     "with, "
     "and closes its connections.\n"
     "`prepare-reboot` exits with 1 while another server is down or rebooting. Otherwise it takes "
     "the cluster's reboot lock, "
     "which is released when this server is healthy after its next boot. Agents need no lock.",
     kMember | kNodeCommand | kWaitingCommand | kRemote, run_node},
    {"certificate", kCertificateForms, "rotate the CAs and the ServiceAccount signing key",
     "`rotate-ca` deletes all join tokens and starts an overlap in which both old and new "
     "credentials are valid. --finish ends the overlap. No Pod restarts.",
     kMember | kCertificateCommand | kListingCommand | kRemote, run_certificate},
    {"image", kImageForms, "manage the container images of a node",
     "FILE is a tar archive (plain, gzip or zstd), a directory, or - for standard input.\n"
     "`rm` and `prune` need the running daemon; the other subcommands also work without it. While "
     "the daemon runs, its options apply, such as --private-registry.",
     kImage | kListingCommand | kRemote, run_image},
    {"volume", kVolumeForms, "list, export, import and move claims",
     "FILE may be - for standard input or output, and `import` takes an s3:// URL.\n"
     "`import`, `recover` and `move` evict the claim's Pods once the new copy is nearly ready. "
     "Replaced data and those of a deleted claim are kept for a day, unless the disk needs the "
     "space. A move continues without the command; to cancel it, move the claim to its present "
     "node.",
     kVolumeCommand | kListingCommand | kApiCommand, run_volume},
    {"update", kUpdateForms, "follow UpdatePlans", "", kApiCommand | kListingCommand, run_update},
    {"status", kReportForms, "show the leader, quorum, servers, nodes and Pods",
     "An agent shows only itself.", kStatus | kListingCommand | kRemote, run_status},
    {"health", kNoOperands, "exit with 0 if the daemon of a device is healthy",
     "A server must have a quorum, have caught up and be able to write. An agent must be connected "
     "to a server. "
     "The Node must have become Ready since this boot. Use it with --wait before marking a "
     "firmware update good.",
     kMember | kWaitingCommand | kRemote, run_health},
    {"check", kCheckForms, "test the kernel, the data disk and the container runtime",
     "Tests each feature by using it, and prints the Kconfig symbol of each missing one. If "
     "nothing is missing, it ends by starting a container. Exits "
     "with 1 if a required feature is missing. On the device, it needs root.",
     kCheck | kListingCommand | kRemote, run_check},
    {"logs", kNoOperands, "print the daemon's log", "", kMember | kLogsCommand | kRemote, run_logs},
    {"diagnostics", kNoOperands, "print a device's options, memory, network and disks", "",
     kMember | kRemote, run_diagnostics},
    {"support-bundle", kSupportBundleForms, "write an archive of the cluster's diagnostics",
     "With --node, it asks only that device.", kRemote, run_support_bundle},
    {"ui", kNoOperands, "show the cluster's status in a browser", "", kUiCommand | kApiCommand,
     run_ui},
    {"stop", kNoOperands, "stop the daemon and all Pods on this node",
     "Pods get their preStop hook, their stop signal and their grace period, up to "
     "shutdown-grace-period; critical Pods stop last. Then their mounts, network interfaces, "
     "nftables rules and routes are removed. The data directory is kept and can be unmounted, and "
     "the Pods start again with the daemon.",
     kStop, run_stop},
    {"reset", kNoOperands, "stop this node, and erase what Coracle has stored on it",
     "Erases the node's identity, keys, caches, backups, logs, images and claims. It first names "
     "the claims and a server's state, and asks. It enters no mount and follows no link, and names "
     "what it leaves. After a power cut, the next start finishes it.\n"
     "It does not tell the cluster. For a device of a working cluster, use `coracle node retire`.",
     kStop | kResetCommand, run_reset},
    {"supervisor", kSupervisorForms, "supervise the daemon on a system without systemd",
     "The init script uses it. The supervisor restarts a daemon that fails or hangs, keeps its log "
     "and protects it from the OOM killer. ROLE is server or agent; without it, the supervisor "
     "runs `coracle start`.",
     kSupervisorCommand, run_supervisor},
    {"completion", kCompletionForms, "print a shell completion script",
     "To load it into the current shell, run `source <(coracle completion bash)`, the same with "
     "zsh after compinit, or `coracle completion fish | source`.",
     0, run_completion},
    {"version", kReportForms, "print the version", "", kListingCommand, run_version},
    {"help", kHelpForms, "show the help of a command", "", kHelpCommand, run_help},
};

bool takes_operands(const Form& form, size_t count) {
  if (form.operands.empty()) return count == 0;
  if (!form.operands.starts_with('[')) {
    const size_t most = split(form.operands, ' ').size();
    return count <= most &&
           count + static_cast<size_t>(std::ranges::count(form.operands, '[')) >= most;
  }
  return count <= 1 || form.operands.find("...") != std::string_view::npos;
}

}  // namespace

std::span<const Verb> verbs() {
  return kVerbs;
}

const Verb* find_verb(std::string_view name) {
  const Verb* verb = std::ranges::find(kVerbs, name, &Verb::name);
  return verb == std::end(kVerbs) ? nullptr : verb;
}

const Form* find_form(const Verb& verb, std::span<const std::string> operands) {
  for (const Form& form : verb.forms) {
    if (!operands.empty() && !form.subcommand.empty() && operands[0] == form.subcommand)
      return takes_operands(form, operands.size() - 1) ? &form : nullptr;
  }
  const Form& first = verb.forms.front();
  return first.subcommand.empty() && takes_operands(first, operands.size()) ? &first : nullptr;
}

std::vector<const Option*> options_of(const Verb& verb) {
  std::vector<const Option*> own;
  for (const Option& option : options()) {
    if (option.is_used_by(verb.options)) own.push_back(&option);
  }
  return own;
}

std::string synopsis(const Form& form) {
  const bool has_both = !form.subcommand.empty() && !form.operands.empty();
  return join({form.subcommand, has_both ? " " : "", form.operands});
}

std::string synopsis(const Verb& verb, const Form& form) {
  const std::string rest = synopsis(form);
  return join({"coracle ", verb.name, rest.empty() ? "" : " ", rest});
}

Error unknown_command(std::string_view name) {
  std::vector<std::string_view> known;
  for (const Verb& verb : kVerbs)
    known.push_back(verb.name);
  return fail(Code::kBadRequest, join({"unknown command \"", name, "\"", suggestion(name, known)}));
}

Error usage_error(const Verb& verb, std::span<const std::string> operands) {
  std::string usage = "usage: " + synopsis(verb, verb.forms.front());
  for (const Form& form : verb.forms.subspan(1))
    usage += " | " + (synopsis(verb.forms.front()).empty() ? synopsis(verb, form) : synopsis(form));
  const bool is_unknown =
      !operands.empty() && !verb.forms.front().subcommand.empty() &&
      std::ranges::find(verb.forms, operands[0], &Form::subcommand) == verb.forms.end();
  if (is_unknown) usage = join({"unknown subcommand \"", operands[0], "\"; ", usage});
  return fail(Code::kBadRequest, usage);
}

}  // namespace coracle::cli
