// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle backup FILE` asks the running server, and `coracle backup verify FILE` and `coracle
// restore FILE` need none. What works on a repository is in backup/.
#include <cstdio>

#include <unistd.h>

#include "backup/cli/commands.h"
#include "backup/restore/restore.h"
#include "backup/server/backup_stream.h"
#include "base/bytes.h"
#include "base/log.h"
#include "cli/cli.h"
#include "cli/daemon_start.h"
#include "cli/io/json_output.h"
#include "config/layout.h"
#include "control/control.h"
#include "json/tree.h"
#include "port/linux/disk.h"

namespace coracle::cli {

namespace {

void print_backup_json(const std::string& path, const cluster::VerifiedBackup& backup) {
  json::Tree tree;
  const json::Node report = tree.make_object();
  report.set("file", path);
  report.set("objects", static_cast<int64_t>(backup.objects));
  report.set("resourceVersion", static_cast<int64_t>(backup.resource_version));
  report.set_null("created");
  if (backup.created) report.set("created", rfc3339(*backup.created));
  report.set("includesKeys", backup.has_cluster_files);
  report.set("decrypted", backup.decrypted);
  report.set("secretsKey", backup.secrets_key);
  print_json(report);
}

Result<int> stream_backup(port_linux::Machine& machine, const std::string& socket) {
  if (::isatty(STDOUT_FILENO) != 0)
    return fail(Code::kBadRequest,
                "a backup is binary: redirect standard output to a file or pipe");
  const std::string head = TRY(control::ask_daemon(machine, socket, {control::kBackupStream}));
  const std::string id = head.substr(0, head.find('\n'));
  print_error(head.substr(std::min(id.size() + 1, head.size())));
  while (std::ferror(stdout) == 0) {  // run_command_line() reports it
    const std::string text =
        TRY(control::ask_daemon(machine, socket, {control::kBackupStream, id}));
    const std::optional<std::string> piece = from_base64(text);
    if (!piece) return fail(Code::kInternal, "invalid response from the daemon");
    if (piece->empty()) break;
    print(*piece);
  }
  return 0;
}

Result<> check_readable_place(std::string_view path) {
  if (path == "-")
    return fail(Code::kBadRequest,
                "a backup cannot be read from standard input: save it to a file first");
  if (!lower_case(path).starts_with("http://") && !lower_case(path).starts_with("https://"))
    return {};
  return fail(Code::kBadRequest,
              "an http or https URL cannot be read: give s3://BUCKET/FOLDER, and the server with "
              "--etcd-s3-endpoint");
}

}  // namespace

Result<int> run_backup(const Arguments& arguments) {
  const std::vector<std::string>& words = arguments.positional;
  if (words[0] == "list") return list_backups(arguments);
  if (words[0] == "restore") return restore_claim(arguments);
  if (words[0] == "now" || words[0] == "delete") return request_backup(arguments);
  if (has_word("ls status show get create rm prune check help", ' ', words[0]))
    return fail(
        Code::kBadRequest,
        join({"unknown subcommand \"", words[0],
              "\"; see `coracle help backup`. For a file of that name, write ./", words[0]}));
  const bool verifies = words[0] == "verify";
  port_linux::RealDisk disk;
  if (verifies && (names_backup_of_cluster(words[1]) || is_backup_location(disk, words[1])))
    return verify_in_repository(arguments);
  port_linux::Machine machine;
  if (!verifies && words[0] == "-")
    return stream_backup(machine, control::control_path(arguments.config.run_dir));
  if (is_s3_url(words.back()))
    return fail(Code::kBadRequest,
                "backups go to the bucket that the server's option etcd-s3 names: use `coracle "
                "backup now`");
  TRY(check_readable_place(words.back()));
  const std::string path = TRY(absolute_path(machine.disk(), words.back()));
  if (wants_json(arguments.config)) {
    print_backup_json(path, TRY(cluster::inspect_backup(machine, arguments.config, path)));
  } else if (verifies) {
    print(TRY(cluster::verify_backup(machine, arguments.config, path)));
  } else {
    print(TRY(control::ask_daemon(machine, control::control_path(arguments.config.run_dir),
                                  {"backup", path})));
  }
  return 0;
}

Result<int> run_restore(const Arguments& arguments) {
  TRY(check_readable_place(arguments.positional[0]));
  set_log_level(Level::kWarn);
  Config config = arguments.config;
  TRY(resolve_node_name(config));
  port_linux::Machine machine;
  store::Member self;
  self.name = TRY(make_layout(config, machine.disk(), machine.links())).node_name;
  const std::vector<std::string>& words = arguments.positional;
  print(TRY(restore_state(machine, config, self, words[0], words.size() > 1 ? words[1] : "")));
  return 0;
}

}  // namespace coracle::cli
