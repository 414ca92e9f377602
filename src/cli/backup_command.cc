// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle backup FILE` asks the running server; `coracle backup verify FILE` and `coracle restore
// FILE` need none.
#include <cstdio>

#include <unistd.h>

#include "base/bytes.h"
#include "base/log.h"
#include "cli/cli.h"
#include "cli/daemon_start.h"
#include "cli/json_output.h"
#include "cli/s3_source.h"
#include "cluster/recovery/restore.h"
#include "config/layout.h"
#include "control/backup_stream.h"
#include "control/control.h"
#include "json/tree.h"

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

Result<> check_not_standard_input(std::string_view path) {
  if (path != "-") return {};
  return fail(Code::kBadRequest,
              "a backup cannot be read from standard input: save it to a file first");
}

// Reads all of it, which authenticates it. `file` may be null.
Result<> download(node::ByteSource& source, port::File* file) {
  std::string buffer(64 * 1024, '\0');
  while (const size_t got = TRY(source.read(buffer.data(), buffer.size()))) {
    if (file != nullptr) TRY(file->append({buffer.data(), got}));
  }
  return {};
}

Result<int> verify_in_s3(port_linux::Machine& machine, const Config& config, std::string_view url) {
  if (wants_json(config))
    return fail(Code::kBadRequest, "flag --output (-o) is not supported for a backup in S3");
  const S3Source source = TRY(open_any_backup(machine, config, url));
  TRY(download(*source.bytes, nullptr));
  print(join({source.url, " is intact: ", std::to_string(source.size), " bytes decrypted\n"}));
  return 0;
}

Result<std::string> restore_from_s3(port_linux::Machine& machine,
                                    const Config& config,
                                    const store::Member& self,
                                    std::string_view url) {
  port::Disk& disk = machine.disk();
  TRY(cluster::check_no_store(disk, config));
  const S3Source source = TRY(open_state_backup(machine, config, url));
  print(join({"downloading ", source.url, "\n"}));
  TRY(disk.make_directories(config.data_dir));
  const std::string path = config.data_dir + "/restoring.download";
  const std::unique_ptr<port::File> file = TRY(disk.open(path, port::OpenMode::kTruncate));
  const Result<> saved = download(*source.bytes, file.get());
  Result<std::string> report =
      saved ? cluster::restore_cluster(machine, config, self, path) : saved.error();
  static_cast<void>(disk.remove(path));
  return report;
}

}  // namespace

Result<int> run_backup(const Arguments& arguments) {
  const std::vector<std::string>& words = arguments.positional;
  const bool verifies = words[0] == "verify";
  port_linux::Machine machine;
  if (!verifies && words[0] == "-")
    return stream_backup(machine, control::control_path(arguments.config.run_dir));
  if (is_s3_url(words.back())) {
    if (verifies) return verify_in_s3(machine, arguments.config, words.back());
    return fail(Code::kBadRequest,
                "only scheduled backups go to S3: set the server's option etcd-s3");
  }
  TRY(check_not_standard_input(words.back()));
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
  TRY(check_not_standard_input(arguments.positional[0]));
  set_log_level(Level::kWarn);
  Config config = arguments.config;
  TRY(resolve_node_name(config));
  port_linux::Machine machine;
  store::Member self;
  self.name = TRY(make_layout(config, machine.disk(), machine.links())).node_name;
  const std::string& from = arguments.positional[0];
  print(TRY(is_s3_url(from) ? restore_from_s3(machine, config, self, from)
                            : cluster::restore_cluster(machine, config, self, from)));
  return 0;
}

}  // namespace coracle::cli
