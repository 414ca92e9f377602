// SPDX-License-Identifier: GPL-2.0-or-later
// The commands that read a backup's content from a repository: verify, and the two restores.
#include "archive/ancestors.h"
#include "backup/api/claim_settings.h"
#include "backup/api/mounts.h"
#include "backup/api/protocol.h"
#include "backup/api/s3_options.h"
#include "backup/cli/commands.h"
#include "backup/restore/restore.h"
#include "cli/io/json_output.h"
#include "cli/io/printable.h"
#include "cli/io/progress_bar.h"
#include "cluster/startup/node_name.h"
#include "storage/cli/commands.h"

namespace coracle::cli {
namespace {

// It reads all of it, which authenticates it. `file` may be null.
Result<uint64_t> download(backup::BackupReader& reader, uint64_t expected_bytes, port::File* file) {
  const std::unique_ptr<node::ByteSource> content = TRY(reader.open());
  std::string buffer(64 * 1024, '\0');
  ProgressBar progress;
  uint64_t bytes = 0;
  while (const size_t got = TRY(content->read(buffer.data(), buffer.size()))) {
    if (file != nullptr) TRY(file->append({buffer.data(), got}));
    bytes += got;
    progress.show_bytes(std::min(bytes, expected_bytes), expected_bytes);
  }
  return bytes;
}

// Only the cluster's own repository is ever written to.
Result<> verify_one(BackupSource& source, const backup::Backup& backup, bool marks_damage) {
  backup::BackupReader reader(source.catalog(), backup);
  if (marks_damage) reader.hold_retention();
  const Result<uint64_t> bytes = download(reader, backup.bytes, nullptr);
  if (!bytes && marks_damage) reader.mark_damage();
  if (!bytes)
    return Error(bytes.error())
        .with(join({"backup ", backup.id, " of ", backup::series_title(backup.series)}));
  print(join({source.url_of(backup), " is intact: ", std::to_string(*bytes), " bytes of ",
              printable(backup::series_title(backup.series)), " decrypted\n"}));
  return {};
}

Result<int> verify_newest(BackupSource& source) {
  backup::Catalog& catalog = source.catalog();
  TRY(catalog.load_all_parts());
  if (catalog.backups().empty()) return catalog.find_default(backup::kStateSeries).error();
  int status = 0;
  for (const backup::Backup& backup : catalog.backups()) {
    if (&backup != &catalog.series(backup.series).back()) continue;
    const Result<> verified = verify_one(source, backup, true);
    if (!verified) print_error(printable(verified.error().message) + "\n");
    if (!verified) status = 1;
  }
  if (!catalog.damage().empty()) return fail(Code::kCorrupt, catalog.damage());
  return status;
}

// The files of a disk must not land in its empty mount point.
Result<> check_disk_is_back(VolumeApi& api, const Claim& claim, const backup::Backup& backup) {
  const std::optional<Wall> accepted = parse_rfc3339(
      claim.object()["metadata"]["annotations"][backup::kAcceptShrinkAnnotation].string());
  const std::string directory = backup::named_directory(claim.volume());
  if (!claim.node() || directory.empty() || backup.mount_depth == 0 || accepted >= backup.time)
    return {};
  const std::string answer = TRY(api.session().get(
      volume_route(claim.node_name(), object_name(claim.volume()), backup::kMountDepthRequest)));
  const std::vector<std::string_view> numbers = split(answer, ' ');
  const uint64_t mount_depth = parse_unsigned(numbers.front()).value_or(0);
  const uint64_t path_depth = parse_unsigned(numbers.back()).value_or(UINT64_MAX);
  // A new claim whose path is shorter than the disk's mount point is in another place.
  const std::string_view uid = claim.object()["metadata"]["uid"].string();
  const bool is_new = backup.owner != backup::backup_owner(backup.cluster, uid);
  if (mount_depth >= backup.mount_depth || (is_new && path_depth < backup.mount_depth)) return {};
  return refused({"the backup is of a mounted disk, but ",
                  mount_depth == 0 ? "none is mounted at " : "another mount holds ", directory,
                  " on node ", claim.node_name(),
                  "; mount the disk. If the claim has moved on purpose, annotate it with ",
                  backup::kAcceptShrinkAnnotation, "=", rfc3339(backup.time)});
}

// A device that has no saved name may be any node.
bool may_be_this_node(port::Disk& disk, const Config& config, std::string_view node) {
  const std::string own = cluster::former_node_name(disk, config.data_dir);
  return own.empty() || own == node;
}

// Those of the newest backup of the state, which the restored one may be older than.
std::vector<std::string> newest_revocations(BackupSource& source) {
  const std::span<const backup::Backup> backups = source.catalog().series(backup::kStateSeries);
  std::vector<std::string> texts;
  for (const backup::Backup& newest : backup::newest_of_each_owner(
           backups, [](const backup::Backup& each) { return each.is_in_repository(); })) {
    Result<std::string> text = backup::BackupReader(source.catalog(), newest).read_revocations();
    if (text)
      texts.push_back(std::move(*text));
    else
      print_error(join({"warning: cannot read the revocations of backup ", newest.id, ": ",
                        text.error().message, "\n"}));
  }
  return texts;
}

// Those in the place that this device's options name, for the restore of a file.
std::vector<std::string> revocations_by_options(port_linux::Machine& machine,
                                                const Config& config) {
  const std::string& directory = config.backup_repository;
  const std::string location =
      config.s3 && !config.s3_bucket.empty()
          ? join({"s3://", config.s3_bucket, "/", config.s3_folder})
          : directory.substr(std::min(directory.find('/'), directory.size()));
  if (location.empty() || config.rehearsal) return {};
  Result<std::unique_ptr<BackupSource>> source = BackupSource::open(machine, config, location);
  if (source) return newest_revocations(**source);
  print_error(join(
      {"warning: cannot read the revocations in ", location, ": ", source.error().message, "\n"}));
  return {};
}

}  // namespace

Result<int> verify_in_repository(const Arguments& arguments) {
  const Config& config = arguments.config;
  const std::string& operand = arguments.positional[1];
  if (wants_json(config))
    return fail(Code::kBadRequest, "flag --output (-o) is supported only for a backup file");
  port_linux::Machine machine;
  if (!names_backup_of_cluster(operand)) {
    const std::unique_ptr<BackupSource> source = TRY(BackupSource::open(machine, config, operand));
    TRY(verify_one(*source, TRY(source->choose({}, backup::kStateSeries)), false));
    return 0;
  }
  const backup::Target target = TRY(cluster_target(machine, config));
  if (!other_holder(target).empty()) return run_on_server(target.server, arguments);
  const std::unique_ptr<BackupSource> source =
      TRY(BackupSource::open(machine, config, target, BackupSource::Cache::kBypass));
  const auto verify_named = [&]() -> Result<int> {
    TRY(verify_one(*source, TRY(source->choose(operand, {})), true));
    return 0;
  };
  Result<int> status = backup::is_backup_id(operand) ? verify_named() : verify_newest(*source);
  source->catalog().mark_damaged_files();
  return status;
}

Result<int> restore_claim(const Arguments& arguments) {
  const Config& config = arguments.config;
  const std::string& name = arguments.positional[1];
  const std::string from = arguments.positional.size() > 2 ? arguments.positional[2] : "";
  const std::string series = TRY(named_series(config, name));
  port_linux::Machine machine;
  const bool is_location = !backup::is_backup_id(from) && is_backup_location(machine.disk(), from);
  if (!is_location && arguments.positional.size() > 3)
    return fail(Code::kBadRequest, join({from, " is neither s3://BUCKET/FOLDER nor a directory"}));
  const std::string id =
      arguments.positional.size() > (is_location ? 3U : 2U) ? arguments.positional.back() : "";
  const std::optional<backup::Target> target =
      is_location ? std::optional<backup::Target>() : TRY(cluster_target(machine, config));
  if (target && !other_holder(*target).empty()) return run_on_server(target->server, arguments);
  const std::unique_ptr<ApiSession> session = TRY(ApiSession::open(machine, config));
  VolumeApi api(machine, *session);
  Claim claim(api, split(series, '/')[1], name);
  const auto restore = [&]() -> Result<> {
    TRY(claim.load());
    const std::unique_ptr<BackupSource> source =
        TRY(target ? BackupSource::open(machine, config, *target, BackupSource::Cache::kUse)
                   : BackupSource::open(machine, config, from));
    const backup::Backup backup = TRY(source->choose(id, series));
    if (backup.series == backup::kStateSeries)
      return fail(Code::kBadRequest,
                  "this is a backup of the cluster state: use `coracle restore`");
    print_error(
        printable(join({"reading ", source->url_of(backup), ", the backup of ",
                        backup::series_title(backup.series), " at ", rfc3339(backup.time)})) +
        "\n");
    if (backup.series == series) TRY(check_disk_is_back(api, claim, backup));
    if (const std::string place = source->catalog().context().store.url_of({});
        !is_s3_url(place) && may_be_this_node(machine.disk(), config, claim.node_name()))
      TRY(node::check_repository_is_outside(machine.disk(), place,
                                            backup::named_directory(claim.volume())));
    backup::BackupReader reader(source->catalog(), backup);
    if (target) reader.hold_retention();
    std::unique_ptr<node::ByteSource> archive = TRY(reader.open());
    Result<> imported = import_claim(
        api, claim, {std::move(archive), backup.is_in_repository() ? 0 : backup.bytes}, config);
    if (!imported && target) reader.mark_damage();
    return imported;
  };
  const Result<> restored = restore().with("cannot restore " + backup::series_title(series));
  if (restored) return 0;
  return fail(restored.error().code,
              printable(restored.error().message));  // Pods choose the file names.
}

Result<std::string> restore_state(port_linux::Machine& machine,
                                  const Config& config,
                                  const store::Member& self,
                                  const std::string& from,
                                  std::string_view id) {
  port::Disk& disk = machine.disk();
  TRY(cluster::check_no_store(disk, config));
  if (!is_backup_location(disk, from)) {
    if (!id.empty())
      return fail(Code::kBadRequest,
                  "an ID chooses among the backups of a bucket or a directory, not of a file");
    return cluster::restore_cluster(machine, config, self, from,
                                    revocations_by_options(machine, config));
  }
  TRY(disk.make_directories(config.data_dir));
  const std::unique_ptr<BackupSource> source = TRY(BackupSource::open(machine, config, from));
  const backup::Backup backup = TRY(source->choose(id, backup::kStateSeries));
  if (backup.series != backup::kStateSeries)
    return fail(Code::kBadRequest, "this is the backup of a claim: use `coracle backup restore`");
  print(join({"downloading ", source->url_of(backup), "\n"}));
  const std::string path = config.data_dir + "/restoring.download";
  const std::unique_ptr<port::File> file = TRY(disk.open(path, port::OpenMode::kTruncate));
  Result<uint64_t> saved = [&] {
    backup::BackupReader reader(source->catalog(), backup);
    return download(reader, backup.bytes, file.get());
  }();
  if (!saved && saved.error().code == Code::kCorrupt)
    saved.error().message += join({". `coracle backup list ", from, "` shows the other backups"});
  Result<std::string> report =
      saved ? cluster::restore_cluster(machine, config, self, path, newest_revocations(*source))
            : saved.error();
  static_cast<void>(disk.remove(path));
  return report;
}

}  // namespace coracle::cli
