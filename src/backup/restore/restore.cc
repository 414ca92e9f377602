// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/restore/restore.h"

#include <optional>

#include "backup/restore/restored_keys.h"
#include "base/bytes.h"
#include "base/search.h"
#include "base/separated.h"
#include "cluster/agent_identity.h"
#include "cluster/cluster_files.h"
#include "cluster/join/former_cluster.h"
#include "cluster/join/server_join.h"
#include "cluster/key_set.h"
#include "cluster/member_file.h"
#include "cluster/network_files.h"
#include "cluster/recovery/cluster_reset.h"
#include "cluster/recovery/data_format.h"
#include "cluster/recovery/former_servers.h"
#include "cluster/recovery/revocation_file.h"
#include "cluster/recovery/revocation_merge.h"
#include "cluster/startup/node_name.h"
#include "cluster/startup/rehearsal.h"
#include "store/backup/backup.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kLacks =
    "this backup was written by an older version: it lacks the CAs, the service account key and "
    "the networks\n";

constexpr const char* kNextSteps =
    "start the server; other servers must move their store away and join again\nif a lost server "
    "may be compromised, run `coracle certificate rotate-ca`\n";
constexpr std::string_view kRehearsalReport =
    "this is a rehearsal: start the server, which will run with its Pods cut off from every "
    "network, and serve the API at 127.0.0.1\n";

std::string secrets_key_path(const Config& config) {
  return config.secrets_key.empty() ? config.data_dir + kSecretsKeyFile : config.secrets_key;
}

Error wrong_key(const store::Vault& vault) {
  return fail(Code::kCorrupt, join({"cannot decrypt the backup: ", vault.missing().message,
                                    ", or give the path of a copy with --secrets-key"}));
}

Result<std::optional<ClusterFiles>> cluster_files_of(const store::BackupFile& backup,
                                                     const store::Vault& vault) {
  if (!backup.has_attachment()) return std::optional<ClusterFiles>();
  const Result<std::string> text = backup.attachment(vault);
  if (!text) return wrong_key(vault);
  return std::optional(TRY(decode_cluster_files(*text)));
}

std::string summary(uint64_t objects, uint64_t resource_version, std::optional<Wall> created) {
  return join({std::to_string(objects), " objects up to resourceVersion ",
               std::to_string(resource_version), created ? ", written " + rfc3339(*created) : ""});
}

// For a backup without cluster files: what takes their place on this device.
std::string what_is_missing(port::Disk& disk, const std::string& data_dir) {
  std::string text(kLacks);
  if (disk.stat(data_dir + "/pki/ca.key")) {
    text += join({"the server will use the keys in ", data_dir, "/pki\n"});
  } else {
    text += join({"copy all of pki/ from a former server to ", data_dir,
                  "/pki; otherwise start the server once with --new-ca, and then join every agent "
                  "again and replace every kubeconfig\n"});
  }
  if (!disk.stat(data_dir + kFoundedFile) && !disk.stat(data_dir + kJoinedFile)) {
    text +=
        "if the cluster had its own --cluster-cidr, --service-cidr, --cluster-dns or "
        "--cluster-domain, give the server the same at its first start\n";
  }
  return text;
}

std::string effect_on(std::vector<port::Endpoint> servers, port::Links& links, bool force) {
  if (const auto addresses = links.addresses()) {
    for (const port::HostAddress& own : *addresses)
      std::erase_if(servers,
                    [&](const auto& each) { return parse_ip(each.host) == own.address.address; });
  }
  const std::string former_servers = separated(servers, ", ", endpoint_text);
  if (former_servers.empty()) return {};
  return join(
      {"once started, this server stops the former servers (", former_servers, ")",
       force ? ""
             : " if they certainly have no quorum; if they have one, it runs only with --force",
       "\n"});
}

std::string revocations_report(const RevocationMerge& merged) {
  if (merged.lists == 0)
    return "no list of revocations was found, so credentials and CAs that were revoked after the "
           "backup "
           "are valid again; to keep them revoked, restore again with a former server's "
           "revocations.json in the data directory\n";
  if (merged.changed == 0) return "no revocation is known that the backup lacks\n";
  return join({"kept the later revocations of ", std::to_string(merged.changed),
               " users, nodes or join tokens\n"});
}

// Everything but the store. Returns the lines of the report about that.
Result<std::string> install_keys(port::Disk& disk,
                                 const std::string& data_dir,
                                 const std::optional<RestoredKeys>& keys,
                                 const std::string& secrets_keys) {
  TRY(disk.remove(data_dir + kMemberFile));
  bool replaced = false;
  if (!secrets_keys.empty())
    replaced = TRY(install_key_file(disk, data_dir, "secrets.key", secrets_keys));
  if (keys && TRY(install_cluster_files(disk, data_dir, keys->files))) replaced = true;
  std::string text = keys ? keys->report : what_is_missing(disk, data_dir);
  if (replaced)
    text +=
        join({"the keys that were here before are in ", data_dir, kReplacedKeysDirectory, "\n"});
  return text;
}

// The device's own file has the keys of later rotations too, which must stay in force.
std::string newest_secrets_keys(Host host, const Config& config, const store::Vault& restored) {
  store::Vault own({config.data_dir + kSecretsKeyFile, {}}, host.disk(), host.random());
  const std::string keys = restored.text();
  return !keys.empty() && own.load() && contains(own.text(), keys) ? own.text() : keys;
}

Result<std::string> restore_by_way_of(const std::string& staging,
                                      Host host,
                                      const Config& config,
                                      const store::Member& self,
                                      store::BackupFile& backup,
                                      std::span<const std::string> revocations) {
  port::Disk& disk = host.disk();
  const DataFormat format = TRY(read_data_format(disk, config.data_dir));
  const store::Vault given = TRY(load_backup_keys(host, config));
  const std::optional<ClusterFiles> files = TRY(cluster_files_of(backup, given));
  // The backup's log may add a key, and the operator's copy of the file stays as it is.
  const store::Sealing sealing{staging + "/secrets.key", files ? files->sealing_secret : ""};
  TRY(disk.make_directories(staging));
  if (!given.lacks_keys()) TRY(disk.replace_file(sealing.file, given.text(), 0600));
  store::Vault vault(sealing, disk, host.random());
  store::StoreOptions options;
  options.directory = staging + "/store";
  options.entropy = host.random().next();
  options.self = self;
  const auto report = backup.restore(options, vault, disk, recovery_options(host, config.data_dir));
  if (!report) return backup.lacked_key() ? wrong_key(given) : report.error();
  const RevocationMerge merged =
      TRY(merge_revocations(host, options.directory, vault, revocations));
  const std::string secrets_keys = newest_secrets_keys(host, config, vault);
  std::optional<RestoredKeys> chosen;
  if (files) chosen = TRY(choose_restored_keys(host, config, *files, secrets_keys, merged));
  if (chosen && chosen->rotation)
    TRY(replace_rotation_record(host, options.directory, vault, *chosen->rotation));
  if (config.rehearsal) TRY(mark_as_rehearsal(disk, options.directory));
  const auto former = TRY(record_former_servers(disk, options.directory, vault));
  if (config.force) TRY(confirm_restore(disk, options.directory));
  const std::string keys = TRY(install_keys(disk, config.data_dir, chosen, secrets_keys));
  TRY(record_recovery(disk, config.data_dir, *report));
  save_node_name(disk, config);
  TRY(forget_found_cluster(disk, config.data_dir));
  const std::string directory = config.data_dir + "/store";
  // Otherwise the first start would take the store for that of an earlier release.
  if (format == DataFormat::kUnrecorded) record_data_format(disk, config.data_dir);
  TRY(disk.remove_directory(directory));
  TRY(disk.rename(options.directory, directory));
  TRY(disk.sync_directory(config.data_dir));
  return join({"restored into ", directory, ": ",
               summary(report->objects, backup.last_version(), backup.created()), "\n", keys,
               revocations_report(merged),
               config.rehearsal ? std::string(kRehearsalReport)
                                : effect_on(former, host.links(), config.force) + kNextSteps});
}

}  // namespace

Result<store::Vault> load_backup_keys(Host host, const Config& config) {
  if (!config.secrets_key.empty()) TRY(host.disk().stat(config.secrets_key).with("secrets-key"));
  store::Vault vault({secrets_key_path(config), {}}, host.disk(), host.random());
  TRY(vault.load());
  return vault;
}

Result<> check_no_store(port::Disk& disk, const Config& config) {
  const std::string directory = config.data_dir + "/store";
  if (const auto present = disk.list(directory); present && !present->empty()) {
    if (config.rehearsal)
      return fail(Code::kConflict, join({"cannot restore, there is a store already in ", directory,
                                         ": rehearse on a spare device"}));
    return fail(Code::kConflict, join({"cannot restore, there is a store already: move ", directory,
                                       " away first"}));
  }
  return {};
}

Result<std::string> restore_cluster(Host host,
                                    const Config& config,
                                    const store::Member& self,
                                    const std::string& backup_path,
                                    std::span<const std::string> revocations) {
  port::Disk& disk = host.disk();
  TRY(check_rehearsal_options(config));
  TRY(check_no_store(disk, config));
  std::vector<std::string> known = TRY(read_revocation_files(disk, config.data_dir));
  known.insert(known.end(), revocations.begin(), revocations.end());
  store::BackupFile backup = TRY(store::BackupFile::open(disk, backup_path));
  const std::string staging = config.data_dir + "/restoring";
  TRY(disk.remove_tree(staging));
  Result<std::string> report = restore_by_way_of(staging, host, config, self, backup, known);
  static_cast<void>(disk.remove_tree(staging));
  return report;
}

Result<VerifiedBackup> inspect_backup(Host host,
                                      const Config& config,
                                      const std::string& backup_path) {
  store::BackupFile backup = TRY(store::BackupFile::open(host.disk(), backup_path));
  const store::Vault vault = TRY(load_backup_keys(host, config));
  const bool has_key = !vault.lacks_keys();
  if (has_key) {
    const std::optional<ClusterFiles> files = TRY(cluster_files_of(backup, vault));
    if (files) TRY(check_key_files(files->pki, host.random()).with("the keys in the backup"));
  }
  const uint64_t objects = TRY(backup.verify(has_key ? &vault : nullptr));
  return VerifiedBackup{.objects = objects,
                        .resource_version = backup.last_version(),
                        .created = backup.created(),
                        .has_cluster_files = backup.has_attachment(),
                        .decrypted = has_key,
                        .secrets_key = secrets_key_path(config)};
}

Result<std::string> verify_backup(Host host, const Config& config, const std::string& backup_path) {
  const VerifiedBackup backup = TRY(inspect_backup(host, config, backup_path));
  const std::string& key = backup.secrets_key;
  return join({backup_path, " is intact: ",
               summary(backup.objects, backup.resource_version, backup.created), "\n",
               backup.has_cluster_files ? "it includes the CAs, the signing keys and the networks\n"
                                        : kLacks,
               backup.decrypted ? join({key, " decrypts it\n"})
                                : join({"decryption was not tried, because there is no ", key,
                                        "; --secrets-key names another file\n"})});
}

}  // namespace coracle::cluster
