// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle volume`: checks the usage, and opens what the subcommands in volume/ work on.
#include "backup/cli/commands.h"
#include "cli/cli.h"
#include "cli/command_table.h"
#include "cli/io/printable.h"
#include "cli/io/status_device.h"
#include "port/linux/disk.h"
#include "storage/cli/archive_upload.h"
#include "storage/cli/commands.h"

namespace coracle::cli {
namespace {

Result<> run_on_claim(VolumeApi& api, const std::vector<std::string>& words, const Config& config) {
  const std::string_view ns =
      config.claim_namespace.empty() ? std::string_view("default") : config.claim_namespace;
  if (words[1].find('/') != std::string::npos)
    return fail(Code::kBadRequest, "give only the claim's name, and its namespace with -n");
  Claim claim(api, ns, words[1]);
  if (words[0] == "recover")
    return recover_claim(api, claim, words.size() > 2 ? words[2] : "", config);
  if (words[0] == "import") TRY(check_archive_location(words[2]));
  TRY(claim.load());
  if (words[0] == "move") return move_claim(api, claim, config);
  if (words[0] == "export" && is_s3_url(words[2]))
    return fail(Code::kBadRequest, "use `coracle backup now CLAIM` for a backup in S3");
  if (words[0] == "export") return export_claim(api, claim, words[2]);
  return import_claim(api, claim, TRY(open_archive_file(words[2])), config);
}

Result<> run_volume_subcommand(VolumeApi& api,
                               const std::vector<std::string>& words,
                               const Config& config) {
  if (words[0] == "ls") return list_claims(api, config);
  if (words[0] == "kept") return list_kept_data(api, config);
  return (words[0] == "discard" ? discard_kept_data(api, words[1])
                                : run_on_claim(api, words, config))
      .with("cannot " + words[0] + " " + words[1]);
}

// A machine without the cluster's secrets.key has a server read the bucket.
Result<int> import_from_s3(Arguments arguments) {
  const Config& config = arguments.config;
  arguments.positional[0] = "restore";
  port_linux::RealDisk disk;
  if (!config.secrets_key.empty() ||
      (disk.stat(config.data_dir + "/pki/secrets.key") && config.run_dir != "/dev/null"))
    return restore_claim(arguments);
  return run_on_server({}, std::move(arguments));
}

}  // namespace

Result<int> run_volume(const Arguments& arguments) {
  const Config& config = arguments.config;
  const std::vector<std::string>& words = arguments.positional;
  if (std::ranges::count(words, "") > 0) return usage_error(*find_verb("volume"), words);
  if (words[0] != "import" && config.target_node.empty() == (words[0] == "move"))
    return fail(Code::kBadRequest, "move needs --to NODE, and only move and import take it");
  if (words[0] == "import" && is_s3_url(words[2])) return import_from_s3(arguments);
  port_linux::Machine machine;
  if (config.kubeconfig == config.write_kubeconfig && !machine.disk().stat(config.kubeconfig))
    TRY(refuse_on_agent(machine.disk(), config));
  const std::unique_ptr<ApiSession> session = TRY(ApiSession::open(machine, config));
  VolumeApi api(machine, *session);
  const Result<> done = run_volume_subcommand(api, words, config);
  if (done) return 0;
  return fail(done.error().code, printable(done.error().message));  // Pods choose the file names.
}

}  // namespace coracle::cli
